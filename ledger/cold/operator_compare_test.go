package cold_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// comparing is a ledger in which the record 0 was delivered, and the record 1 has an open item.
type comparing struct {
	*bundle
	s     *session
	store cold.ActionStore
}

func version(offset int64, payload string) rec {
	return rec{offset: offset, key: "k", payload: payload, mode: "body/1", canon: payload}
}

func setupComparing(t *testing.T) *comparing {
	t.Helper()
	b := setup(t)
	c := &comparing{bundle: b, s: b.session(1, 0), store: cold.ActionStore{Ledger: b.l}}
	b.exec(`update dedup_meta set rules_at = now()`)
	require.Equal(t, []string{"NEW", "DRIFT hash.body/1"}, c.s.run(version(0, "a"), version(1, "a, later")))
	c.commit()
	return c
}

func (c *comparing) commit() { c.exec(`update dedup_position set w_offset = d_offset`) }

func (c *comparing) correct(offset int64, payload string) {
	c.Helper()
	r := version(offset, payload)
	r.onDrift = ledger.DriftPass
	require.Equal(c, []string{correction}, c.s.run(r))
}

func (c *comparing) page() []state.OpenItem {
	c.Helper()
	groups, err := c.store.ItemGroups(c.Context())
	require.NoError(c, err)
	items, err := c.store.ItemsToCompare(c.Context(), state.ItemQuery{Groups: groups, Limit: 10})
	require.NoError(c, err)
	return items
}

// equal is what the worker stores if the first item equals its last delivery.
func (c *comparing) equal() state.ItemResults {
	c.Helper()
	rulesAt, err := c.store.RulesAt(c.Context())
	require.NoError(c, err)
	item := c.page()[0]
	return state.ItemResults{RulesAt: rulesAt, Items: []state.ItemResult{{ItemID: item.ItemID, HashRules: "new", Equals: item.Last.Name}}}
}

func (c *comparing) closes(results state.ItemResults) int {
	c.Helper()
	closed, err := c.store.ItemsCompared(c.Context(), results)
	require.NoError(c, err)
	return closed
}

func (c *comparing) left() int64 {
	c.Helper()
	n, err := c.store.CountItemsToCompare(c.Context(), func(_, hashRules string) bool { return hashRules == "new" })
	require.NoError(c, err)
	return n
}

func TestAnItemIsComparedOnce(t *testing.T) {
	t.Parallel()
	c := setupComparing(t)
	c.s.run(version(2, "b"), rec{offset: 3, key: "k", payload: "c", mode: "jcs/2", canon: "c"}, rec{offset: 4, reason: "key.missing"})
	c.s.run(interchanges(ledger.DriftPass, 5, "1/A=1 2/A=2")...)
	require.Equal(t, []string{reverted}, c.s.run(interchanges(ledger.DriftReview, 7, "3/A=1")...))
	c.commit()
	require.EqualValues(t, 3, c.left(), "neither the dead letter nor the change back")

	items := c.page()
	require.Empty(t, items[2].HashRules, "a hash that was not comparable says nothing under any rules")
	results := c.equal()
	results.Items = append(results.Items, state.ItemResult{ItemID: items[1].ItemID, HashRules: "new"})
	require.Equal(t, 1, c.closes(results))
	require.Zero(t, c.closes(results))
	require.EqualValues(t, 1, c.left())
	require.Equal(t, "0/1", c.eventsWhere("delivered_as = 'equal' and action in (select id from dedup_action where kind = 'close')"))

	c.dismissAll()
	require.Equal(t, "0", c.one(`select count(*)::text from dedup_comparison`))
}

func TestAnItemIsComparedWithTheLastDelivery(t *testing.T) {
	t.Parallel()
	c := setupComparing(t)
	require.True(t, c.page()[0].Last.Original)

	c.correct(2, "b")
	c.s.run(version(3, "c"))
	c.commit()
	require.Regexp(t, "/0/2$", c.page()[0].Last.Raw)

	release := c.s.releaseOf(version(3, "c"), "")
	release.Follows = []string{c.page()[0].Last.Name}
	require.Empty(t, c.release(release))
	require.Regexp(t, "/0/3$", c.page()[0].Last.Raw)

	c.exec(`update dedup_sighting set seen_at = clock_timestamp() where reason = 'correction'`)
	require.Regexp(t, "/0/3$", c.page()[0].Last.Raw, "a recovery has dated the correction after the release")
}

func TestAnItemStaysOpenWithoutACompletedDelivery(t *testing.T) {
	t.Parallel()
	const asRequest = `update dedup_ledger set origin_gate = 2, origin_client = 'erp', origin_attempt = '1',
		origin_topic = null, origin_partition = null, origin_epoch = null`
	waits := &state.LastDelivery{Waits: true}
	for name, tc := range map[string]struct {
		happen func(*comparing)
		last   *state.LastDelivery
	}{
		"rejected":    {happen: func(c *comparing) { c.rejectAll() }},
		"reopened":    {happen: func(c *comparing) { c.endWindows() }},
		"in a gap":    {happen: func(c *comparing) { c.s.gap(ledger.GapEpoch, 0, 1) }},
		"of the API":  {happen: func(c *comparing) { c.exec(asRequest) }},
		"uncommitted": {happen: func(c *comparing) { c.correct(2, "b") }, last: waits},
		"queued": {last: waits, happen: func(c *comparing) {
			c.s.run(version(2, "b"))
			c.commit()
			require.Empty(c, c.claim(c.s.releaseOf(version(2, "b"), "")))
		}},
		"another document": {happen: func(c *comparing) {
			c.s.run(version(2, "b"))
			c.commit()
			release := c.s.releaseOf(version(2, "b"), "")
			release.RegisteredAt = time.Now()
			release.SentAt = release.RegisteredAt
			c.receive(release)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := setupComparing(t)
			before := c.equal()

			tc.happen(c)
			require.Equal(t, tc.last, c.page()[0].Last)
			require.Zero(t, c.closes(before))
		})
	}
}

func TestAnOutdatedComparisonClosesNothing(t *testing.T) {
	t.Parallel()
	for name, happen := range map[string]func(*comparing){
		"activation": func(c *comparing) { c.exec(`update dedup_meta set rules_at = clock_timestamp()`) },
		"delivery": func(c *comparing) {
			c.correct(2, "b")
			c.commit()
		},
		"restore": func(c *comparing) {
			c.s.doubt()
			require.Empty(c, c.page())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := setupComparing(t)
			before := c.equal()

			happen(c)
			require.Zero(t, c.closes(before))
			require.EqualValues(t, 1, c.left(), "it is compared again")
		})
	}
}
