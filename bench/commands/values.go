package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

// expand replaces the $names that jobs.txt describes.
func (h *hub) expand(ctx context.Context, words []string) (expanded []string, err error) {
	for _, word := range words {
		inQuery := strings.Contains(word, "?")
		expanded = append(expanded, os.Expand(word, func(name string) string {
			if h.values[name] == "" {
				err = errors.Join(err, h.lookUp(ctx, name))
			}
			if inQuery {
				return url.QueryEscape(h.values[name])
			}
			return h.values[name]
		}))
	}
	return expanded, err
}

func (h *hub) fixedValues() map[string]string {
	now := time.Now().UTC()
	return map[string]string{
		"raw":        rawTopic(h.ID, 0),
		"clean":      h.ID.Clean("edi0"),
		"orders":     h.ID.Raw("orders"),
		"duplicates": h.ID.Duplicates(),
		"group":      string(h.ID) + "-billing",
		"month":      pastMonth().Format("2006-01"),
		"day":        now.Add(-23 * time.Hour).Format(time.RFC3339),
		"week":       now.AddDate(0, 0, -6).Format(time.RFC3339),
		"days30":     now.AddDate(0, 0, -29).Format(time.RFC3339),
		"later":      now.Add(time.Hour).Format(time.RFC3339),
	}
}

// lookUp takes a value such as key3 from the oldest open item of its kind that tenant3 has.
func (h *hub) lookUp(ctx context.Context, name string) error {
	const changed, equalFiles = "status=DRIFT&section=changes", "section=feeds"
	sources := map[string]struct{ filter, field string }{
		"drift":   {changed, "place"},
		"scope":   {changed, "scope"},
		"key":     {changed, "key"},
		"number":  {changed, "document"},
		"partner": {changed, "partner"},
		"hash":    {changed, "payloadSha256"},
		"reason":  {changed, "reason"},
		"dead":    {"status=INVALID", "place"},
		"code":    {"status=INVALID", "reason"},
		"file":    {equalFiles, "place"},
		"feed":    {equalFiles, "feed"},
	}
	kind := strings.TrimRight(name, "0123456789")
	source, known := sources[kind]
	if !known {
		return fmt.Errorf("there is no value $%s", name)
	}

	path := "/v1/review?limit=1&tenant=tenant" + name[len(kind):] + "&" + source.filter
	answer, err := h.request(ctx, http.MethodGet, path, "")
	if err != nil {
		return err
	}
	var page struct {
		Items []map[string]any `json:"items"`
	}
	if err := json.Unmarshal([]byte(answer), &page); err != nil {
		return err
	}
	if len(page.Items) == 0 || page.Items[0][source.field] == nil {
		return fmt.Errorf("%s has no value for $%s: %s", path, name, answer)
	}
	h.values[name] = fmt.Sprint(page.Items[0][source.field])
	return nil
}
