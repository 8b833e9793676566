package cold_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// order is a document. Its payload's first letter is its content, and the rest its envelope.
func order(scope, payload string) rec {
	return rec{
		scope: scope, key: "document:p/r/order/1/-/any@buyer", payload: payload, mode: "body/4", canon: payload[:1],
		onDrift: ledger.DriftPass,
		doc:     ledger.Document{Kind: "change", Envelope: "edifact:" + payload, Name: payload + ".edi", Number: "7", Sender: "partner"},
	}
}

func (s *session) documentCall(r rec, attempt string) ledger.Request {
	c := ledger.Request{Registration: s.registration(r), Named: true, Shared: true, ByDocument: true}
	c.Origin = ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: attempt}
	return c
}

// documentTables returns the rows, events and counts of a scope, without its name and the times.
func (b *bundle) documentTables(scope string) string {
	return b.one(`select string_agg(x, E'\n' order by x) from (
		select (j - array(select k from jsonb_object_keys(j) k where k like '%\_at' or k in ('h', 'scope', 'origin_topic')))::text x
		from (select to_jsonb(d) j from dedup_ledger d where scope = $1
		      union all select to_jsonb(s) from dedup_event s where scope = $1) stored
		union all
		select (status, sum(count), sum(bytes), sum(versions), sum(repeats), sum(observed), sum(requests))::text
		from dedup_hour where scope = $1 group by status) every`, scope)
}

// live takes one order through steps, and returns the answers without scope and times. A step is
// payload/attempt, perhaps with /variant, or something that happens to the row.
func (s *session) live(scope, steps string, lockWait time.Duration) (answers []ledger.RequestResult) {
	b := s.b
	b.exec(`insert into dedup_scope (scope, max_window) values ($1, 3600)`, scope)
	for step := range strings.FieldsSeq(steps) {
		parts := strings.Split(step+"/", "/")
		if parts[1] == "" {
			s.happen(scope, step)
			continue
		}

		r := order(scope, parts[0])
		switch parts[2] {
		case "observed":
			r.observe = true
		case "no-issuer":
			r.key = ledger.WithoutIssuer(r.key)
		case "other-issuer":
			r.key += "2"
		case "alias":
			r.key, r.aliases = "hdr:1", []string{r.key}
		}
		c := s.documentCall(r, parts[1])
		c.LockWait = lockWait
		out, err := b.l.RegisterRequests(b.Context(), []ledger.Request{c})
		require.NoError(b, err, steps)

		e := &out.Results[0].Entry
		e.Scope, e.FirstSeenAt, e.ExpiresAt, e.Origin.Topic = "", time.Time{}, time.Time{}, ledger.TopicID{}
		answers = append(answers, out.Results[0])
	}
	return answers
}

func (s *session) happen(scope, what string) {
	b := s.b
	first := order(scope, "a")
	switch what {
	case "kafka":
		s.run(first)
	case "gap":
		s.gap(ledger.GapEpoch, 0, 1)
	case "expire":
		b.exec(`update dedup_ledger set expires_at = now() where scope = $1`, scope)
	case "reopen":
		b.exec(`update dedup_ledger set closed_at = now(), closed_by = 'reopened' where scope = $1`, scope)
	case "reject":
		b.exec(`select dedup_give_back(false, 'erp', 'outage', scope, key, first_seen_at,
			dedup_delivery(origin_topic, origin_partition, origin_offset, first_seen_at), 'raw-1/0/0', false)
			from dedup_ledger where scope = $1`, scope)
	case "withdraw":
		_, err := b.l.Withdraw(b.Context(), ledger.Withdrawal{Key: ledger.Key{Scope: scope, Key: first.key}, Client: "gw", Attempt: "1"})
		require.NoError(b, err)
	default:
		b.Fatalf("no step %q", what)
	}
}

func TestSingleDocumentsAreAsInChunks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{KeepPerKey: 3})
	for i, c := range []struct{ steps, verdicts string }{
		{"a/1 a/2 a2/3 a/4 a/5 a/6", "NEW SEEN SEEN SEEN SEEN SEEN"},
		{"a/1 a/1 a/2 a/2 a2/2 a/1 b/2", "NEW NEW SEEN SEEN SEEN NEW NONE"},
		{"a/1 b/2 a/3 a2/4 b/5", "NEW DRIFT SEEN DRIFT DRIFT"},
		{"a/1/observed a/2/observed a/3", "NEW SEEN SEEN"},
		{"a/1 a/2/no-issuer a/2 a/3/other-issuer a/4", "NEW SEEN SEEN NEW SEEN"},
		{"a/1/alias a/2", "NEW SEEN"},
		{"a/1 a/2 expire a/3 a/1 a/2 a/4", "NEW SEEN NEW NEW SEEN SEEN"},
		{"a/1 reopen a/2 a/3", "NEW NEW SEEN"},
		{"a/1 withdraw a/2 a/3", "NEW NEW SEEN"},
		{"kafka a/1 a2/2", "SEEN SEEN"},
		{"kafka reject a/1", "DRIFT"},
		{"kafka gap a/1 a/2", "NEW SEEN"},
	} {
		single, chunked := fmt.Sprintf("single%d:as2", i), fmt.Sprintf("chunked%d:as2", i)
		got := b.session(byte(2*i+1), 0).live(single, c.steps, 0)
		want := b.session(byte(2*i+2), 0).live(chunked, c.steps, time.Minute) // only chunks have a LockWait

		var verdicts []string
		for j := range got {
			verdicts = append(verdicts, got[j].Verdict.String())
			if got[j].Reason == ledger.ReasonCorrection { // its IDs depend on the scope
				got[j].Entry, want[j].Entry = ledger.Entry{}, ledger.Entry{}
			}
		}
		require.Equal(t, want, got, c.steps)
		require.Equal(t, b.documentTables(chunked), b.documentTables(single), c.steps)
		require.Equal(t, c.verdicts, strings.Join(verdicts, " "), c.steps)
	}
}

func TestEqualCopiesNeedNoChunkFunction(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	b.exec(`insert into dedup_scope (scope, max_window) values ('t1:as2', 3600)`)
	b.exec(`alter function dedup_call rename to dedup_call_away`)

	errs := make([]error, 12)
	var callers sync.WaitGroup
	for i := range errs {
		callers.Go(func() {
			c := s.documentCall(order("t1:as2", fmt.Sprint("a", i%2)), fmt.Sprint(i))
			_, errs[i] = b.l.RegisterRequests(t.Context(), []ledger.Request{c})
		})
	}
	callers.Wait()
	require.Equal(t, make([]error, len(errs)), errs)
	require.Equal(t, "t1:as2 NEW 1, t1:as2 SEEN 11", b.hours())
	require.Equal(t, "11", b.one(`select count(distinct retry_number) from dedup_sighting`))

	file := order("t1:as2", "a")
	file.key, file.doc.Kind = docalias.FilePrefix+"1", docalias.UnknownFile
	for _, r := range []rec{order("t1:as2", "b"), file} {
		_, err := b.l.RegisterRequests(t.Context(), []ledger.Request{s.documentCall(r, "other")})
		require.ErrorContains(t, err, "dedup_call")
	}
}
