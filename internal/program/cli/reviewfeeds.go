package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"

	"dedupledger/client"
)

const sectionFeeds = "feeds"

// sectionsOf divides a query of the review queue so that its feeds come last. A queue without
// feeds stays one list.
func sectionsOf(ctx context.Context, server *apiClient, q url.Values) ([]url.Values, error) {
	filter := maps.Clone(q)
	filter.Del("order")
	counts, err := server.ReviewCounts(ctx, filter)
	if err != nil || counts.Feeds == 0 {
		return []url.Values{q}, err
	}

	var queries []url.Values
	for _, section := range []string{"changes", "others", sectionFeeds} {
		part := maps.Clone(q)
		part.Set("section", section)
		queries = append(queries, part)
	}
	return queries, nil
}

// reviewRows fetches a page of the queue. The section of the feeds has one row for each.
func reviewRows(ctx context.Context, server *apiClient, q url.Values) (json.RawMessage, error) {
	if q.Get("section") != sectionFeeds {
		return pagesOf((*client.Client).Review)(ctx, server, q)
	}
	filter := maps.Clone(q)
	filter.Del("section")
	filter.Del("order")
	return pagesOf((*client.Client).WaitingFeeds)(ctx, server, filter)
}

func feedSummary(x *client.ReviewItem) string {
	return fmt.Sprintf("%s (%d waiting in feed %s)", x.Summary, x.Copies, x.Feed)
}
