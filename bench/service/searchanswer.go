package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dedupledger/ledger"
)

// searchPage is what is verified of an answer.
type searchPage struct {
	Items    []searchItem `json:"items"`
	Next     string       `json:"next"`
	Searched struct {
		Since      time.Time `json:"since"`
		NotCovered []string  `json:"notCovered"`
	} `json:"searched"`
}

type searchItem struct {
	Scope  string `json:"scope"`
	Key    string `json:"key"`
	SHA256 string `json:"payloadSha256"`
}

// registrations asks once; took ends with the answer's last byte.
func (s *stage) registrations(ctx context.Context, q url.Values) (page *searchPage, took time.Duration, err error) {
	began := time.Now()
	text, err := request(ctx, s.http, http.MethodGet, s.child.URL+"/v1/registrations?"+q.Encode(), nil)
	if err != nil {
		return nil, 0, err
	}
	took, page = time.Since(began), &searchPage{}
	if err := json.Unmarshal(text, page); err != nil {
		return nil, 0, fmt.Errorf("reading the answer: %w", err)
	}
	return page, took, nil
}

// verify requires row n alone or, with a prefix, exactly the first page of its matches.
func (h history) verify(page *searchPage, n int, prefix string) error {
	rows := []int{n}
	if prefix != "" {
		rows = h.matches(n%searchPartners, prefix, h.first(page.Searched.Since))
	}
	want := make([]searchItem, min(len(rows), ledger.DefaultPage))
	for i := range want {
		want[i] = searchItem{rowScope(rows[i]), rowKey(rows[i]), hexOf(rowKey(rows[i]))}
	}
	if len(want) == 0 || !slices.Equal(page.Items, want) || (page.Next != "") != (len(rows) > len(want)) || len(page.Searched.NotCovered) > 0 {
		return fmt.Errorf("the answer is %+v, expected are %d of %d rows: %+v", *page, len(want), len(rows), want)
	}
	return nil
}

// matches are a partner's rows with a prefix, from the row oldest on, in the API's
// order: newest month first, then by key.
func (h history) matches(partner int, prefix string, oldest int) (rows []int) {
	for i := searchMonths - 1; i >= 0; i-- {
		from, to := max(h.first(h.month(i)), oldest), h.first(h.month(i+1))
		for n := from - from%searchPartners + partner; n < to; n += searchPartners {
			if n >= from && strings.HasPrefix(rowKey(n), prefix) {
				rows = append(rows, n)
			}
		}
	}
	return rows
}
