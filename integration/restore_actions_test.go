package integration

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/survival"
)

// restoreCase is something that a person does between a backup and its restore.
type restoreCase struct {
	entry   string // its name in package survival
	prepare func(h *restoredHub)
	act     func(h *restoredHub)
	step    func(h *restoredHub)        // of the restore guide, if it has one
	shows   func(h *restoredHub) string // what the action changes
}

// restoredHub is the hub that a list of cases shares.
type restoredHub struct {
	desk
	session []string // the headers of a console that has signed in
	secret  string   // the one in the backup
}

// showsSQL returns a shows that asks the ledger.
func showsSQL(query string) func(*restoredHub) string {
	return func(h *restoredHub) string {
		return ask[string](h.t, h.bundle, `select coalesce(string_agg(x::text, ' ' order by x::text), '') from (`+query+`) x`)
	}
}

// The cases of a list share one backup and one restore. The renewed secret ends every session, and the
// renamed group changes who reads the receipts, so those two have a hub of their own.
//
//suite:full
func TestActionsSurviveARestore(t *testing.T) {
	t.Parallel()
	lists := map[string][]restoreCase{
		"messages":     slices.Concat(casesOfMessages(), casesOfReplays(), casesOfTenants(), casesOfSkips()),
		"installation": casesOfTheInstallation(),
	}
	all := slices.Concat(lists["messages"], lists["installation"])
	for _, e := range survival.Entries() {
		if (e.By == survival.Outputs || e.By == survival.Receipt) && e.Test == "" {
			require.True(t, slices.ContainsFunc(all, func(c restoreCase) bool { return c.entry == e.Name }), "%s has no case", e.Name)
		}
	}
	for name, cases := range lists {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			compareAcrossARestore(t, cases)
		})
	}
}

func compareAcrossARestore(t *testing.T, cases []restoreCase) {
	t.Helper()
	flows := readsX12 + "\n" + `- {match: "acme:sftp", lenient: false}`
	b, pg := bundleOnOwnPostgres(t, setup{Hub: true, Partitions: 1, Flows: flows, NoTopics: true})
	o := operate(t, b, true)
	o.allow(t, devservices.UserFilter, acl.Entry{Resource: acl.Topic, Name: acl.Named("intake." + o.raw[0]), Operation: acl.Write})
	h := &restoredHub{rejectingHub: rejectingHub{o, t}, secret: o.ledgerSecret(t)}
	h.startFilter()
	for _, c := range cases {
		if c.prepare != nil {
			c.prepare(h)
		}
	}
	backup := o.copyData(t, pg)

	want := make([]string, len(cases))
	for i, c := range cases {
		before := c.shows(h)
		c.act(h)
		want[i] = c.shows(h)
		require.NotEqual(t, before, want[i], "%s has changed nothing", c.entry)
	}
	o.awaitSQL(t, `select not exists (select from dedup_decision where written_to = '')`)
	o.f.term(t)
	const kinds = `select array(select distinct kind::text from dedup_action order by 1)`
	audited := ask[[]string](t, o.bundle, kinds)
	delivered := h.received()

	o.putBack(t, pg, backup)
	h.resume(cases)
	for i, c := range cases {
		got := c.shows(h)
		t.Run(c.entry, func(t *testing.T) { require.Equal(t, want[i], got) })
	}
	require.Equal(t, audited, ask[[]string](t, o.bundle, kinds))
	require.Equal(t, delivered, h.received())
}

func (h *restoredHub) startFilter() { h.f = h.start(h.t, 0, oneSession, defaultAccess) }

// resume follows the restore guide, and waits until the hub has nothing left to do.
func (h *restoredHub) resume(cases []restoreCase) {
	h.startFilter()
	for _, c := range cases {
		if c.step != nil {
			c.step(h)
		}
	}
	h.awaitSplit()
	h.awaitSQL(h.t, `select not exists (select from dedup_resend where not reviewed)`)
}

// awaitSplit waits until the stage and the filter are at the ends of their topics.
func (h *restoredHub) awaitSplit() {
	ends, err := h.admin.ListEndOffsets(h.t.Context(), "intake."+h.raw[0])
	require.NoError(h.t, err)
	h.awaitSQL(h.t, `select exists (select from dedup_position where intake and w_offset = $1)`, ends["intake."+h.raw[0]][0].Offset)
	h.awaitDrained(h.t)
}
