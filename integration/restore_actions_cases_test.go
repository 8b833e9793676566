package integration

import (
	"fmt"
	"net/http"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
)

// put writes records to raw, and returns the address of the last once it has an output.
func (h *restoredHub) put(messages ...message) string {
	h.produce(h.t, in(0, messages...)...)
	h.awaitDrained(h.t)
	books := h.books()
	return books[len(books)-1].Place.String()
}

// putChange gives a scope a review item.
func (h *restoredHub) putChange(scope string) string {
	return h.put(keyed(scope, "k", []byte("first")), keyed(scope, "k", []byte("changed")))
}

// do runs an action through the API, and waits until it has closed its item.
func (h *restoredHub) do(args ...string) {
	r := h.operated.act(h.t, args...)
	require.Zero(h.t, r.code, "%v\n%s%s", args, r.stdout, r.stderr)
	h.awaitSQL(h.t, `select not exists (select from dedup_resend where not reviewed)`)
	h.awaitDrained(h.t)
}

func showsEvents(scope string) func(*restoredHub) string {
	return showsSQL(`select origin_offset, status, state from dedup_event where scope = '` + scope + `'`)
}

func showsRows(scope string) func(*restoredHub) string {
	return showsSQL(`select key, origin_offset, closed_by from dedup_ledger where scope = '` + scope + `'`)
}

func casesOfMessages() []restoreCase {
	var dead string
	return []restoreCase{
		{entry: "sign-out", shows: showsSession, prepare: signInWithTheSecret, act: func(h *restoredHub) {
			require.Equal(h.t, http.StatusNoContent, h.f.codeOf(h.t, "DELETE", "/v1/session", h.session...))
		}},
		{entry: "filtering", shows: showsRows("acme:filtered"), act: func(h *restoredHub) { h.putChange("acme:filtered") }},
		{entry: "release", shows: showsEvents("acme:released"), act: func(h *restoredHub) { h.do("release", h.putChange("acme:released")) }},
		{entry: "dismissal", shows: showsEvents("acme:dismissed"), act: func(h *restoredHub) { h.do("dismiss", h.putChange("acme:dismissed")) }},
		{entry: "reopen", shows: showsRows("acme:reopened"), act: func(h *restoredHub) {
			h.put(keyed("acme:reopened", "k", []byte("x")))
			h.do("reopen", "acme:reopened", "k")
		}},
		{entry: "rejection", shows: showsSQL(`select id, item_state from dedup_decision where kind = 'reject'`), act: func(h *restoredHub) {
			h.put(keyed("acme:rejected", "k", []byte("x")))
			h.do("reject", h.addressOfLast(h.t, h.clean[0]))
		}},
		{entry: "answer", shows: showsSQL(`select id, doc - 'at' from dedup_decision where kind = 'feed.answer'`), act: func(h *restoredHub) {
			h.do("dismiss", h.uploadCopies(2, "shop/order.csv", shopOrder)[1], "--always")
		}},
		{
			entry: "activation", shows: showsSQL(`select fingerprint from dedup_meta`),
			prepare: func(h *restoredHub) { dead = h.put(order("acme:strict", "1", 5)) },
			act:     func(h *restoredHub) { h.changeRules(h.t, readsX12, readsEDIFACT) },
		},
		{entry: "redrive", shows: showsEvents("acme:strict"), act: func(h *restoredHub) { h.do("redrive", dead) }},
		{entry: "import", shows: showsRows("acme:imported"), act: importOneKey, step: importOneKey},
	}
}

func importOneKey(h *restoredHub) {
	h.bundle.act(h.t, 0, "", nil, "import", h.file(h.t, "known.csv", cacheHeader+cached("acme:imported", "k", "x", time.Hour, "30d")))
}

func signInWithTheSecret(h *restoredHub) {
	_, _, cookies := h.f.requestWith(h.t, "POST", "/v1/session", "X-Dedup-Console", "1", "Authorization", "Bearer "+h.secret)
	require.Len(h.t, cookies, 1)
	h.session = []string{"X-Dedup-Console", "1", "Cookie", cookies[0].Name + "=" + cookies[0].Value}
}

func showsSession(h *restoredHub) string {
	return http.StatusText(h.f.codeOf(h.t, "GET", "/v1/whoami", h.session...))
}

// The slow replay is under way in the backup, and a filter would take it up again.
func casesOfReplays() []restoreCase {
	showsReplay := func(id string) func(*restoredHub) string {
		return showsSQL(`select state from dedup_replay where id = '` + id + `'`)
	}
	return []restoreCase{
		{entry: "cancelled replay", shows: showsReplay("slow"), prepare: startSlowReplay, act: func(h *restoredHub) {
			h.do("replay", "--cancel", "--id", "slow")
		}},
		{entry: "replay", shows: showsReplay("quick"), act: func(h *restoredHub) {
			h.do("replay", "--topic", h.raw[0], "--offsets", "0:0-3", "--id", "quick")
		}},
	}
}

func startSlowReplay(h *restoredHub) {
	var many []message
	for i := range 600 {
		many = append(many, keyed("acme:replayed", fmt.Sprint(i), []byte("x")))
	}
	h.put(many...)
	request := client.ReplayRequest{ID: "slow", Reason: reason, Rate: 1, Topic: h.raw[0], Offsets: []string{"0:0-599"}}
	api, err := client.New(h.f.url, client.Options{Token: h.secret})
	require.NoError(h.t, err)
	_, err = api.StartReplay(h.t.Context(), &request)
	require.NoError(h.t, err)
}

func casesOfTenants() []restoreCase {
	showsHolds := func(tenant string) func(*restoredHub) string {
		return showsSQL(`select holds from dedup_tenant where held and tenant = '` + tenant + `'`)
	}
	lift := func(h *restoredHub) { h.runAsOwner(h.t, "tenant", "hold", "lifted", "--release") }
	return []restoreCase{
		{entry: "legal hold", shows: showsHolds("acme"), act: func(h *restoredHub) { h.runAsOwner(h.t, "tenant", "hold", "acme") }},
		{entry: "lifted hold", shows: showsHolds("lifted"), act: lift, step: lift, prepare: func(h *restoredHub) {
			h.putChange("lifted:rest")
			h.runAsOwner(h.t, "tenant", "hold", "lifted")
		}},
		{
			entry: "erasure", shows: showsRows("erased:rest"),
			prepare: func(h *restoredHub) { h.putChange("erased:rest") },
			act:     func(h *restoredHub) { h.erase(h.t, "erased") },
		},
	}
}

// They come last, so no filter commits an offset behind their ranges before the restore.
func casesOfSkips() []restoreCase {
	skipTwo := func(prefix string) func(*restoredHub) {
		return func(h *restoredHub) {
			topic := prefix + h.raw[0]
			last := &kgo.Record{Topic: topic, Key: []byte("acme:skipped"), Value: []byte("2"), Headers: keyed("acme:skipped", "k", nil).Headers}
			first := &kgo.Record{Topic: topic, Key: last.Key, Value: []byte("1"), Headers: last.Headers}
			require.NoError(h.t, h.client.ProduceSync(h.t.Context(), first, last).FirstErr())
			h.bundle.act(h.t, 0, "a gap is recorded", nil, "skip", topic+"/0", "--to", fmt.Sprint(last.Offset+1))
		}
	}
	const gaps = `select g.kind, g.from_offset, g.to_offset, p.w_offset from dedup_gap g join dedup_position p using (topic_id) where `
	return []restoreCase{
		{entry: "skip", shows: showsSQL(gaps + `not p.intake`), act: func(h *restoredHub) {
			h.stopAndLeave()
			skipTwo("")(h)
		}},
		{entry: "skip", shows: showsSQL(gaps + `p.intake`), act: skipTwo("intake.")},
	}
}

// stopAndLeave empties the groups of the filter and the split stage.
func (h *restoredHub) stopAndLeave() {
	h.f.term(h.t)
	h.vacate(h.t)
	(&bundle{admin: h.admin, group: h.group + "-split"}).vacate(h.t)
}

func casesOfTheInstallation() []restoreCase {
	return []restoreCase{
		{entry: "renamed group", shows: showsSQL(`select group_name, w_offset from dedup_position`), act: renameTheGroup},
		{entry: "renewed secret", prepare: signInWithTheSecret, act: renewTheSecret, shows: func(h *restoredHub) string {
			leaked := h.f.codeOf(h.t, "GET", "/v1/whoami", "Authorization", "Bearer "+h.secret)
			return fmt.Sprint(leaked, " ", showsSession(h))
		}},
	}
}

// Both groups deliver a record after the backup.
func renameTheGroup(h *restoredHub) {
	h.putChange("acme:old-group")
	h.stopAndLeave()
	renamed := "new-" + h.group
	h.allow(h.t, devservices.UserFilter, append(acl.Member(renamed), acl.Member(renamed+"-split")...)...)
	h.edit(h.t, h.group, renamed)
	h.group = renamed
	h.bundle.act(h.t, 0, "from now on", nil, "topics", "adopt", h.raw[0])
	h.startFilter()
	h.putChange("acme:new-group")
}

func renewTheSecret(h *restoredHub) {
	renewed := h.ledgerSecret(h.t, "--renew")
	h.f.await(h.t, func() string { return "the old secret still counts" }, func() bool {
		return showsSession(h) == http.StatusText(http.StatusUnauthorized)
	})
	for _, receipt := range h.committed(h.t, h.topic) {
		require.NotContains(h.t, string(receipt.Value), renewed)
		require.NotContains(h.t, string(receipt.Value), h.secret)
	}
}
