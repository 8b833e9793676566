package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"dedupledger/internal/core/review"
)

const (
	pageGoal  = 200 * time.Millisecond
	pageLoads = 100             // of each page, unless -for is over first
	pageEvery = 2 * time.Second // beside the filter
	openItems = 50_000          // as in consoleSQL
	lossGoal  = 0.03
)

// Every scope gets 31 days of counts, and one row in ten of this month a duplicate. The last
// 50,000 rows, which are of all 5,000 partners, get an open item in this month, one in ten a
// dead letter and one in ten an audit event. 100 keys loop.
const consoleSQL = `
insert into dedup_hour (scope, hour, status, count, bytes)
select scope, date_trunc('hour', now(), 'UTC') - n * interval '1 hour', status, 100, 100000
from generate_series(0, 744) n, dedup_scope, unnest('{NEW,SEEN,DRIFT,INVALID}'::text[]) status where scope like 'search%';
create temporary table latest on commit drop as
select * from dedup_ledger where scope like 'search%' order by first_seen_at desc limit 50000;
update dedup_ledger d set retry_count = 5000, last_seen_at = now()
from (select * from latest order by first_seen_at desc limit 100) l where (d.h, d.first_seen_at) = (l.h, l.first_seen_at);
insert into dedup_sighting (seen_at, row_first_seen_at, origin_offset, origin_partition, origin_epoch, origin_gate, origin_topic,
                            scope, key, status, state, reason, payload_sha256, flow)
select * from (
    select first_seen_at, first_seen_at, origin_offset, 1, 0, 1, origin_topic, scope, key, 'SEEN', null, null, payload_sha256, flow
    from dedup_ledger where first_seen_at >= date_trunc('month', now(), 'UTC') and scope like 'search%' and origin_offset % 10 = 0
    union all
    select now() - random() * (now() - greatest(first_seen_at, date_trunc('month', now(), 'UTC'))), case when not dead then first_seen_at end,
           origin_offset, 2, 0, 1, origin_topic, scope, case when not dead then key end, case when dead then 'INVALID' else 'DRIFT' end, 'open',
           case when dead then 'edifact.no_unz' end, sha256(payload_sha256), flow
    from latest, lateral (select origin_offset / 5000 % 10 = 0 as dead) kind
    union all
    select now() - n * interval '1 ms', first_seen_at, origin_offset * 100 + n, 3, 0, 1, origin_topic, scope, key, 'SEEN', null, null, payload_sha256, flow
    from (select * from latest order by first_seen_at desc limit 100) l, generate_series(1, 99) n) events order by 1;
insert into dedup_action (actor, kind, scope, key, reason) select 'bench', 'payload', scope, key, 'read' from latest where origin_offset % 10 = 0;
analyze dedup_hour, dedup_sighting, dedup_action`

// consolePage is the API requests of one page. The first response must contain want.
type consolePage struct {
	name, want string
	requests   []string
}

func consolePages(n int) []consolePage {
	since := func(hours int) string {
		return "&since=" + time.Now().UTC().Add(-time.Duration(hours)*time.Hour).Format(time.RFC3339)
	}
	overview := func(totals string) []string {
		return []string{totals, "status", "review?order=newest&limit=4", "review/counts", "sightings?groupBy=key&limit=5" + since(24)}
	}
	key, scope := rowKey(n), rowScope(n)
	partner := url.Values{"partner": {review.Sender(key)}, "tenant": {rowTenant(n)}}.Encode()
	message := url.Values{"scope": {scope}, "key": {key}}.Encode()
	return []consolePage{
		{"overview, 24 hours", scope, overview("totals?by=hour" + since(23))},
		{"overview, 30 days", scope, overview("totals?by=day" + since(29*24))},
		{"search by key", hexOf(key), []string{"registrations?q=" + url.QueryEscape(key)}},
		{"message", hexOf(key), []string{"history?limit=500&" + message, "explain?" + message}},
		{"review", `"partnerCount":5000`, []string{"review/counts?status=DRIFT&groups=true", "review/counts", "review?status=DRIFT"}},
		{"review of a partner", "items", []string{"review?status=DRIFT&" + partner, "review/counts?status=DRIFT&groups=true&" + partner, "review/counts?" + partner}},
		{"partners, 24 hours", `"loops":1`, []string{"partners?limit=50&by=hour" + since(23)}},
		{"partners, 30 days", `"loops":1`, []string{"partners?limit=50&by=day" + since(29*24)}},
		{"one partner, 30 days", review.Sender(key), []string{"partners?by=day&" + partner + since(29*24), "partners/messages?" + partner + since(29*24)}},
		{"actions, without replays", "items", []string{"actions"}},
		{"flows", scope, []string{"totals?by=day" + since(6*24), "status"}},
		{"health", "PostgreSQL", []string{"status", "archive"}},
	}
}

// console times each page's requests, sent at once as a browser does, on the ledger of
// the search phase. Rendering is not included.
func console(ctx context.Context, s *stage, o options) error {
	if o.rows < openItems {
		return fmt.Errorf("-rows %d: write at least %d", o.rows, openItems)
	}
	h := newHistory(o.rows, time.Now().UTC())
	if !slices.Contains(o.only, "search") {
		if err := h.prepare(ctx, s); err != nil {
			return err
		}
	}
	if _, err := s.pool.Exec(ctx, consoleSQL); err != nil {
		return fmt.Errorf("generating counts and duplicates: %w", err)
	}
	// The generated past is new to the server's hourly job, so make that due.
	if _, err := s.pool.Exec(ctx, "delete from dedup_lease"); err != nil {
		return fmt.Errorf("ending the lease of the daily sums: %w", err)
	}
	if err := h.searchNumbers(ctx, s, o.lasts); err != nil {
		return err
	}
	if err := awaitSums(ctx, s); err != nil {
		return err
	}
	recent := h.first(time.Now().AddDate(0, 0, -28))
	for i, page := range consolePages(0) {
		var took latencies
		for began := time.Now(); len(took) < pageLoads && time.Since(began) < o.lasts; {
			start := time.Now()
			if err := consolePages(recent + rand.IntN(o.rows-recent))[i].load(ctx, s); err != nil {
				return err
			}
			took = append(took, time.Since(start))
		}
		slices.Sort(took)
		fmt.Printf("%-52s %s   goal p99 ≤ %.0f: %s\n", "console page "+page.name, took.text(), ms(pageGoal), met(took.at(.99) <= pageGoal))
	}
	if err := filterBesidePages(ctx, s, o); err != nil {
		return err
	}
	return h.filterBesideSearches(ctx, s)
}

// filterBesidePages measures what an operator costs who opens one page after the other.
func filterBesidePages(ctx context.Context, s *stage, o options) error {
	var t turnTotals
	opened := 0
	open := func() error {
		over, pages := time.After(pageEvery), consolePages(o.rows-1)
		err := pages[opened%len(pages)].load(ctx, s)
		opened++
		<-over
		return err
	}
	for t.seconds[1] < o.lasts.Seconds() {
		before := t.seconds[1]
		if err := s.drainInTurns(ctx, pageEvery, &t, open); err != nil {
			return err
		}
		if t.seconds[1] == before {
			return errors.New("the filter drained its backlog before a page was opened")
		}
	}
	loss := 1 - t.rate(1)/t.rate(0)
	fmt.Printf("%-52s %8.0f msg/s alone, %.0f beside a page every %s: loss %.1f %%   goal ≤ %.0f: %s\n",
		"the filter", t.rate(0), t.rate(1), pageEvery, 100*loss, 100*lossGoal, met(loss <= lossGoal))
	return nil
}

func awaitSums(ctx context.Context, s *stage) error {
	say("waiting up to a minute for the daily sums")
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	var err error
	for done := false; err == nil && !done; time.Sleep(time.Second) {
		err = s.pool.QueryRow(ctx, "select count(distinct day) >= 30 and not exists (select from dedup_sum_change) from dedup_day").Scan(&done)
	}
	if err != nil {
		return fmt.Errorf("waiting for the daily sums: %w", err)
	}
	return nil
}

func (p consolePage) load(ctx context.Context, s *stage) error {
	var all errgroup.Group
	for i, path := range p.requests {
		all.Go(func() error {
			body, err := request(ctx, s.http, http.MethodGet, s.child.URL+"/v1/"+path, nil)
			if err == nil && i == 0 && !bytes.Contains(body, []byte(p.want)) {
				return fmt.Errorf("the response to %s lacks %s", path, p.want)
			}
			return err
		})
	}
	return all.Wait()
}
