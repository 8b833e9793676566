package api

import (
	"context"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// fakeQuerier records its queries and returns one row of each kind. Its audit events belong to beta.
type fakeQuerier struct {
	fail  error
	asked []any
	acts  []ledger.Dismissal
	at    *ledger.At
	past  *ledger.History // nil: one of everything

	coversAll      bool // a search for rows finishes every month
	eventsAreTimed bool // the last search for events had a deadline
}

func (f *fakeQuerier) note(q any) error {
	f.asked = append(f.asked, q)
	return f.fail
}

func fakeOrigin() ledger.Origin {
	return ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID{1}, Partition: 3, Epoch: 2, Offset: math.MaxInt64 - 1}
}

func fakeFound() ledger.Found {
	return ledger.Found{
		Scope: "acme:shared", Key: "hdr:1@x", Origin: fakeOrigin(), HashMode: ledger.HashRaw,
		FirstSeenAt: testNow(), ExpiresAt: testNow().Add(time.Hour), RetryCount: 2, DriftCount: 1,
		LastSeenAt: testNow().Add(time.Minute), Flow: "as2", Topic: "raw-ingest.as2", Forwarded: ledger.ForwardedCommitted,
	}
}

func fakeSighting() ledger.RecordEvent {
	return ledger.RecordEvent{
		SeenAt: testNow(), Scope: "acme:shared", Key: "hdr:1@x", Flow: "as2", Verdict: ledger.Drift, State: "open",
		Origin: ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: "sqs/1"}, RowKey: "hdr:1@x", RowFirstSeenAt: testNow(),
	}
}

func fakeAct() ledger.AuditEvent {
	return ledger.AuditEvent{
		ID: math.MaxInt64, At: testNow(), Scope: "beta:as4", Key: "k", Detail: []byte(`{"what":"drift"}`),
		Actor: "maria", Kind: "dismiss", Target: "raw/0/1", Reason: "why",
	}
}

func (f *fakeQuerier) Registrations(_ context.Context, q *ledger.RegistrationsQuery) (*ledger.Registrations, error) {
	page := &ledger.Registrations{Items: []ledger.Found{fakeFound()}, Next: "n"}
	if !f.coversAll {
		page.NotCovered = []string{"2026-11"}
	}
	return page, f.note(q)
}

func (f *fakeQuerier) History(_ context.Context, q *ledger.HistoryQuery) (*ledger.History, error) {
	if f.past != nil {
		return f.past, f.note(q)
	}
	row, sighting, act := fakeFound(), fakeSighting(), fakeAct()
	return &ledger.History{Events: []ledger.Event{{At: testNow(), Row: &row}, {At: testNow(), Record: &sighting}, {At: testNow(), Audit: &act}}}, f.note(q)
}

// At returns the entries that the test set.
func (f *fakeQuerier) At(_ context.Context, q *ledger.AtQuery) (*ledger.At, error) {
	if f.at == nil {
		return &ledger.At{}, f.note(q)
	}
	return f.at, f.note(q)
}

func (f *fakeQuerier) RecordEvents(ctx context.Context, q *ledger.RecordEventsQuery) (*ledger.RecordEvents, error) {
	_, f.eventsAreTimed = ctx.Deadline()
	return &ledger.RecordEvents{Items: []ledger.RecordEvent{fakeSighting()}}, f.note(q)
}

func (f *fakeQuerier) Loops(_ context.Context, q *ledger.LoopsQuery) (*ledger.Loops, error) {
	return &ledger.Loops{Items: []ledger.Loop{{Scope: "acme:as2", Key: "k", Duplicates: 20, FirstSeenAt: testNow(), LastSeenAt: testNow().Add(10 * time.Minute)}}}, f.note(q)
}

func fakeGap() ledger.FoundGap {
	return ledger.FoundGap{
		Partition: ledger.Partition{Topic: ledger.TopicID{1}, Partition: 3}, Kind: ledger.GapLogStart,
		From: ledger.Position{Offset: math.MaxInt64 - 8}, To: ledger.Position{Offset: math.MaxInt64 - 1},
		ID: 7, Topic: "raw-ingest.as2", FoundAt: testNow(),
	}
}

func (f *fakeQuerier) Gaps(_ context.Context, q *ledger.GapsQuery) (*ledger.Gaps, error) {
	known, dismissed := fakeGap(), fakeGap()
	known.Kind, known.Topic = ledger.GapSkip, ""
	dismissed.AcknowledgedAt, dismissed.Action = testNow(), math.MaxInt64
	return &ledger.Gaps{Items: []ledger.FoundGap{fakeGap(), known, dismissed}, Next: "n"}, f.note(q)
}

func (f *fakeQuerier) Hours(_ context.Context, q *ledger.HoursQuery) (*ledger.Hours, error) {
	return &ledger.Hours{Items: []ledger.Hour{{At: testNow(), Scope: "acme:as2", New: ledger.Tally{Count: 1, Bytes: math.MaxInt64 - 4}, Drift: ledger.Tally{Count: 2, Bytes: 4}}}}, f.note(q)
}

func (f *fakeQuerier) Actions(_ context.Context, q *ledger.ActionsQuery) (*ledger.AuditEvents, error) {
	return &ledger.AuditEvents{Items: []ledger.AuditEvent{fakeAct()}}, f.note(q)
}

func (f *fakeQuerier) Action(_ context.Context, tenants ledger.Tenants, id int64) (*ledger.AuditEvent, error) {
	if act := fakeAct(); tenants.MayTenant("beta") && id == act.ID {
		return &act, f.fail
	}
	return nil, ledger.ErrNotFound
}

func (f *fakeQuerier) Dismiss(_ context.Context, d *ledger.Dismissal) (*ledger.Dismissed, error) {
	f.acts = append(f.acts, *d)
	switch {
	case f.fail != nil:
		return nil, f.fail
	case !d.Tenants.MayTenant("beta") || d.Address.Offset == 404:
		return nil, ledger.ErrNotFound
	case d.Address.Offset == 409:
		return &ledger.Dismissed{State: ledger.ActReleased}, nil
	case d.DryRun:
		return &ledger.Dismissed{State: ledger.ActOpen, What: ledger.WhatDrift}, nil
	}
	return &ledger.Dismissed{State: ledger.ActDismissed, Action: 17, What: ledger.WhatDrift, Scope: "beta:as4", Key: "k"}, nil
}

func (b *testBundle) get(t *testing.T, path string) answer {
	t.Helper()
	return b.send(t, http.MethodGet, path, "all", "")
}

func items(a answer) []any { return a.body["items"].([]any) }

func first(a answer) map[string]any { return items(a)[0].(map[string]any) }

// TestQueryRegistrations checks the query's scope and key, and the JSON of a row.
func TestQueryRegistrations(t *testing.T) {
	t.Parallel()
	b := setup(t)
	a := b.get(t, "/v1/registrations?scope=acme:as2&key=1@x&since=2026-11-01T00:00:00Z&until=2026-11-29T00:00:00%2B01:00&limit=500&cursor=c")
	require.Equal(t, http.StatusOK, a.status, a.raw)
	q := b.ask.asked[0].(*ledger.RegistrationsQuery)
	require.Equal(t, []string{"acme:shared", "hdr:1@x", "c"}, []string{q.Scope, q.Key, q.Cursor}, "the namespace of the rules, the canonical key")
	require.Equal(t, "2026-11-28T23:00:00Z", q.Until.UTC().Format(time.RFC3339))
	require.Equal(t, 500, q.Limit)
	row := first(a)
	require.Equal(t, []any{fakeOrigin().ID().String(), "acme:shared", "hdr:1@x", "2026-11-29T14:02:11.480Z", "committed", "raw-ingest.as2/3/9223372036854775806"},
		[]any{row["id"], row["scope"], row["key"], row["firstSeenAt"], row["forwarded"], row["place"]})
	require.Equal(t, map[string]any{
		"gate": "kafka", "topic": "raw-ingest.as2", "topicId": uuid.UUID{1}.String(), "partition": 3.0, "epoch": 2.0, "offset": "9223372036854775806",
	}, row["origin"])
	require.Equal(t, "n", a.body["next"])
	require.Equal(t, []any{"2026-11"}, a.body["searched"].(map[string]any)["notCovered"])

	for query, want := range map[string]ledger.RegistrationsQuery{
		"key=edifact:a/b/1":           {Key: "edifact:a/b/1"},
		"key=a%00b":                   {Key: "hdr:a%00b"},
		"keyPrefix=edifact:a/":        {Prefix: "edifact:a/"},
		"payloadSha256=" + hashA:      {PayloadSHA256: sum(t, hashA)},
		"scope=acme:x&keyPrefix=hdr:": {Scope: "acme:x", Prefix: "hdr:"},
		// A flow that no rule speaks of any more.
		"scope=gone:x&key=1@x": {Scope: "gone:x", Key: "hdr:1@x"},
	} {
		b.ask.asked = nil
		require.Equal(t, http.StatusOK, b.get(t, "/v1/registrations?"+query).status, query)
		got := *b.ask.asked[0].(*ledger.RegistrationsQuery)
		require.Equal(t, []any{want.Scope, want.Key, want.Prefix, want.PayloadSHA256, 100}, []any{got.Scope, got.Key, got.Prefix, got.PayloadSHA256, got.Limit}, query)
	}
	b.ask.asked = nil
	for query, code := range map[string]string{
		"": client.CodeQueryMalformed, "key=a&keyPrefix=b": client.CodeQueryMalformed, "payloadSha256=g" + hashA[1:]: client.CodePayloadSHA256,
		"payloadSha256=41ab": client.CodePayloadSHA256, "key=a&limit=501": client.CodeQueryMalformed, "key=a&since=yesterday": client.CodeQueryMalformed,
		"key=%20": rules.KeyEmpty, "key=" + strings.Repeat("x", 4097): rules.KeyTooLong, "keyPrefix=%C3%A4": client.CodeQueryMalformed,
		"key=a&tenant=a%7Bb": client.CodeScopeMalformed, "key=a&scope=:": client.CodeScopeMalformed, "kee=a": client.CodeQueryMalformed, "key=a&limit=0": client.CodeQueryMalformed,
	} {
		requireProblem(t, b.get(t, "/v1/registrations?"+query), code)
	}
	require.Empty(t, b.ask.asked)
}

func sum(t *testing.T, text string) *[32]byte {
	t.Helper()
	s, problem := readSHA256(text, "")
	require.Nil(t, problem)
	return s
}

func TestOnlyAnUnfinishedSearchCutsItsCopiesShort(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, finished := range []bool{false, true} {
		b.ask.coversAll = finished
		require.Equal(t, http.StatusOK, b.get(t, "/v1/registrations?q=INV-1").status)
		require.Equal(t, !finished, b.ask.eventsAreTimed)
	}
}

// TestQueryTenants checks that each query is limited to the client's or the named tenants.
func TestQueryTenants(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/v1/registrations?key=1@x", "/v1/sightings?", "/v1/sightings?groupBy=key", "/v1/hours?", "/v1/actions?"} {
		b := setup(t)
		tenants := func() ledger.Tenants {
			q := b.ask.asked[len(b.ask.asked)-1]
			switch q := q.(type) {
			case *ledger.RegistrationsQuery:
				return q.Tenants
			case *ledger.RecordEventsQuery:
				return q.Tenants
			case *ledger.LoopsQuery:
				return q.Tenants
			case *ledger.HoursQuery:
				return q.Tenants
			default:
				return q.(*ledger.ActionsQuery).Tenants
			}
		}
		require.Equal(t, http.StatusOK, b.send(t, http.MethodGet, path, "auditor", "").status, path)
		require.Equal(t, []bool{true, false, false}, []bool{tenants().MayTenant("acme"), tenants().MayTenant("beta"), tenants().AllTenants()}, path)
		require.Equal(t, http.StatusOK, b.send(t, http.MethodGet, path+"&tenant=beta", "all", "").status, path)
		require.Equal(t, []bool{false, true, false}, []bool{tenants().MayTenant("acme"), tenants().MayTenant("beta"), tenants().AllTenants()}, path)
		only, is := tenants().OnlyTenant()
		require.Equal(t, "beta true", only+" "+map[bool]string{true: "true"}[is])
		asked := len(b.ask.asked)
		requireProblem(t, b.send(t, http.MethodGet, path+"&tenant=beta", "auditor", ""), client.CodeScopeForbidden)
		require.Len(t, b.ask.asked, asked, "nothing is looked up")
	}
}

// TestListResponses checks the JSON of history, sightings, loops, counts and audit events.
func TestListResponses(t *testing.T) {
	t.Parallel()
	b := setup(t)
	a := b.get(t, "/v1/history?scope=acme:as2&key=hdr:1@x")
	require.Equal(t, []any{"acme:shared", "hdr:1@x", nil}, []any{a.body["scope"], a.body["key"], a.body["next"]})
	require.Len(t, items(a), 3)
	require.Contains(t, items(a)[0], "registration")
	require.Equal(t, "api:gw/sqs/1", items(a)[1].(map[string]any)["sighting"].(map[string]any)["place"])
	require.Contains(t, items(a)[2], "action")
	requireProblem(t, b.get(t, "/v1/history?scope=acme:as2"), client.CodeQueryMalformed)

	a = b.get(t, "/v1/sightings?status=DRIFT&state=open&reason=x&scope=acme:as2")
	q := b.ask.asked[1].(*ledger.RecordEventsQuery)
	require.Equal(t, []any{ledger.Drift, "open", "x", "acme:as2"}, []any{q.Verdict, q.State, q.Reason, q.Scope})
	require.Equal(t, []any{"DRIFT", "open"}, []any{first(a)["status"], first(a)["state"]})

	a = b.get(t, "/v1/sightings?groupBy=key")
	require.Equal(t, int64(20), b.ask.asked[2].(*ledger.LoopsQuery).MinDuplicates)
	require.Empty(t, items(a))
	require.Equal(t, []any{20.0, 30.0}, []any{a.body["groups"].([]any)[0].(map[string]any)["repeats"], a.body["groups"].([]any)[0].(map[string]any)["intervalSeconds"]})
	for _, query := range []string{"status=NEW", "state=closed", "groupBy=scope", "minRepeats=2", "groupBy=key&state=open", "groupBy=key&minRepeats=0"} {
		requireProblem(t, b.get(t, "/v1/sightings?"+query), client.CodeQueryMalformed)
	}

	a = b.get(t, "/v1/hours?by=day&flow=as2")
	hours := b.ask.asked[3].(*ledger.HoursQuery)
	require.Equal(t, []any{ledger.ByDay, "as2"}, []any{hours.By, hours.Flow})
	require.Equal(t, map[string]any{"count": 3.0, "bytes": "9223372036854775807"}, first(a)["in"])
	requireProblem(t, b.get(t, "/v1/hours?by=week"), client.CodeQueryMalformed)

	a = b.get(t, "/v1/gaps?state=open&limit=7")
	require.True(t, b.ask.asked[4].(*ledger.GapsQuery).Open)
	require.Equal(t, []any{"raw-ingest.as2/3/9223372036854775799", "9223372036854775799", "9223372036854775806", "log_start", "open"},
		[]any{first(a)["place"], first(a)["from"], first(a)["to"], first(a)["kind"], first(a)["state"]})
	gaps := a.body["items"].([]any)
	require.Equal(t, []any{"known", nil}, []any{gaps[1].(map[string]any)["state"], gaps[1].(map[string]any)["place"]})
	require.Equal(t, []any{"dismissed", "9223372036854775807"}, []any{gaps[2].(map[string]any)["state"], gaps[2].(map[string]any)["action"]})
	require.Equal(t, "n", a.body["next"])
	requireProblem(t, b.get(t, "/v1/gaps?state=known"), client.CodeQueryMalformed)

	a = b.get(t, "/v1/actions?actor=maria&kind=dismiss")
	require.Equal(t, []any{"9223372036854775807", "maria", map[string]any{"what": "drift"}}, []any{first(a)["id"], first(a)["actor"], first(a)["detail"]})
	require.Equal(t, "why", b.get(t, "/v1/actions/9223372036854775807").body["reason"])
	for _, id := range []string{"1", "0", "-1", "x", "92233720368547758070"} {
		requireProblem(t, b.get(t, "/v1/actions/"+id), client.CodeNotFound)
	}
}

// TestQueryFailures maps ledger errors to problem codes.
func TestQueryFailures(t *testing.T) {
	t.Parallel()
	for err, code := range map[error]string{
		ledger.ErrTimeout: client.CodeSearchTimeout, ledger.ErrQuery: client.CodeQueryMalformed, ledger.ErrForbidden: client.CodeScopeForbidden,
		ledger.ErrUnavailable: client.CodeLedgerUnavailable, ledger.ErrDenied: client.CodeLedgerUnavailable,
	} {
		b := setup(t)
		b.ask.fail = err
		for _, path := range []string{"/v1/registrations?key=1@x", "/v1/history?scope=acme:as2&key=1@x", "/v1/sightings", "/v1/sightings?groupBy=key", "/v1/hours", "/v1/gaps", "/v1/actions"} {
			requireProblem(t, b.get(t, path), code)
		}
	}
}

// TestDismiss: who, why and where; each place has its own answer.
func TestDismiss(t *testing.T) {
	t.Parallel()
	b := setup(t)
	act := func(body string) answer { return b.send(t, http.MethodPost, "/v1/dismiss", "all", body) }
	a := act(`{"places":["raw-ingest.as2/3/8831","api:gw/sqs/1"],"reason":" partner informed "}`)
	require.Equal(t, http.StatusOK, a.status, a.raw)
	require.Equal(t, "17", a.body["action"])
	require.Equal(t, map[string]any{"place": "raw-ingest.as2/3/8831", "state": "dismissed", "action": "17", "what": "drift", "scope": "beta:as4", "key": "k"}, first(a))
	require.Equal(t, ledger.RecordAddress{Topic: "raw-ingest.as2", Partition: 3, Offset: 8831, Text: "raw-ingest.as2/3/8831"}, b.ask.acts[0].Address)
	require.Equal(t, ledger.RecordAddress{Client: "gw", Attempt: "sqs/1", Text: "api:gw/sqs/1"}, b.ask.acts[1].Address)
	require.Equal(t, []string{"all", "partner informed"}, []string{b.ask.acts[0].Actor, b.ask.acts[0].Reason})

	a = act(`{"places":["raw/0/1"],"reason":"x","dryRun":true}`)
	require.Equal(t, map[string]any{"place": "raw/0/1", "state": "open", "what": "drift"}, first(a))
	require.NotContains(t, a.body, "action")

	a = act(`{"places":["raw/0/404","raw/0/409","raw/0/1","duplicates/3/1294","x"],"reason":"x"}`)
	codes := []any{}
	for _, item := range items(a) {
		problem, is := item.(map[string]any)["problem"].(map[string]any)
		if !is {
			problem = map[string]any{"code": "-"}
		}
		codes = append(codes, problem["code"])
	}
	require.Equal(t, []any{client.CodeNotFound, client.CodeActionConflict, "-", client.CodeRecordsUnavailable, client.CodeQueryMalformed}, codes)
	require.Contains(t, a.raw, "kafka.brokers is not set. Use the raw record's address from the dedup-origin header")

	for body, code := range map[string]string{
		`{"places":["raw/0/1"]}`: client.CodeReasonMissing, `{"places":["raw/0/1"],"reason":" "}`: client.CodeReasonMissing, `{"places":[],"reason":"x"}`: client.CodeQueryMalformed,
		`{"reason":"x"}`: client.CodeJSONMalformed, `{"places":[1],"reason":"x"}`: client.CodeQueryMalformed, `{"places":["a"],"reason":"x","dry":true}`: client.CodeUnknownMember, `[]`: client.CodeJSONMalformed,
	} {
		requireProblem(t, act(body), code)
	}
	requireProblem(t, b.send(t, http.MethodPost, "/v1/dismiss", "auditor", `{"places":["raw/0/1"],"reason":"x"}`), client.CodeAuthRole)
}
