package cli

import (
	"fmt"
	"maps"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
)

// listAllCopies lists copies, and says if a key has had more than the ledger has stored. Somebody
// who works through the list would otherwise miss those.
func listAllCopies(c *cobra.Command, p *program, list *listing[client.Sighting], advice string, queries []url.Values) error {
	type message struct{ scope, key, firstSeenAt string }
	listed, wanted := map[message]int64{}, list.wanted
	list.advice, list.wanted = advice, func(x *client.Sighting) bool {
		if !wanted(x) {
			return false
		}
		if x.RowFirstSeenAt != nil {
			listed[message{x.Scope, x.RowKey, x.RowFirstSeenAt.String()}]++
		}
		return true
	}
	byKey := maps.Clone(queries[0])
	if err := list.run(c, p, queries...); err != nil || list.more || len(listed) == 0 || len(queries) > 1 || byKey.Has("payloadSha256") {
		return err
	}
	server, err := p.client(c)
	if err != nil {
		return err
	}
	page, err := server.Search(c.Context(), byKey)
	if err != nil {
		return fmt.Errorf("checking that the list is complete: %w", err)
	}
	var counted, shown int64
	for i := range page.Items {
		r := &page.Items[i]
		if n := listed[message{r.Scope, r.Key, r.FirstSeenAt.String()}]; n > 0 && n < r.RetryCount {
			counted, shown = counted+r.RetryCount, shown+n
		}
	}
	switch {
	case counted == 0:
		return nil
	case strings.HasSuffix(byKey.Get("q"), "*"):
		return fmt.Errorf("only %d of %d duplicates are listed: a prefix finds no equal resends. Search for each whole key", shown, counted)
	case byKey.Has("since") || byKey.Has("until"):
		c.PrintErrf("only %d of %d duplicates are listed: the others are outside the time range, or beyond sightings.keep_per_key and only counted\n", shown, counted)
		return nil
	}
	return fmt.Errorf("only %d of %d duplicates are listed: the others are beyond sightings.keep_per_key and only counted. The duplicates topic has them all", shown, counted)
}
