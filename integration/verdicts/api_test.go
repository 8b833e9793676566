package verdicts

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/config"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/dev/ledgertest"
	"dedupledger/internal/dev/testauth"
	"dedupledger/internal/feature/api"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// It is not parallel: the API would wait for a filter to confirm the positions that other tests open.
func TestCasesThroughTheAPI(t *testing.T) {
	_, err := pool.Exec(t.Context(), "update dedup_position set known_by = dedup_server()")
	require.NoError(t, err)
	files, err := filepath.Glob("cases/*")
	require.NoError(t, err)
	s, sent := newServer(t), 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		cases, err := parseCases(string(text))
		require.NoError(t, err)
		for _, c := range cases {
			if !c.hub {
				cases = append(cases, *c.underPreset())
			}
		}
		for _, c := range cases {
			if head := c.untilReleased(); head.fitsRequests() {
				sent++
				t.Run(fmt.Sprint(c.title, ", preset ", c.hub), func(t *testing.T) {
					newRun(t, head, ledgertest.NewReference(time.Now)).checkRequests(s, head.wanted())
				})
			}
		}
	}
	require.Greater(t, sent, 100)
}

// fitsRequests is false if a case needs what only a Kafka record has.
func (c *verdictCase) fitsRequests() bool {
	return !slices.ContainsFunc(c.sends, func(s send) bool {
		return s.record.Key != nil || s.record.Value == nil || strings.Contains(s.text, "@time=") || container.Frozen().Batch(s.record.Value).Messages > 1
	})
}

// server is the API under the rules of one record at a time.
type server struct {
	*client.Client
	handler http.Handler
	flow    flow
}

func newServer(t testing.TB) *server {
	t.Helper()
	s := &server{}
	s.handler = api.New(api.Config{
		Auth: testauth.New(t.Context()), Rules: s, Ledger: postgres, CallTimeout: time.Minute,
		Decode: func(ctx context.Context, scope topics.Scope, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
			return s.flow.Request(ctx, postgres, scope, rec, o)
		},
	})
	var err error
	s.Client, err = client.New("http://127.0.0.1", client.Options{Token: testauth.Secret, Transport: s, Tries: 1, Timeout: time.Minute})
	require.NoError(t, err)
	return s
}

func (s *server) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	s.handler.ServeHTTP(w, r)
	return w.Result(), nil
}

func (s *server) Ask(scope topics.Scope, key string) (rules.Asked, string) {
	return rules.NewKeyer(s.flow.set).Ask(scope, key)
}

// checkRequests sends each record as a document, and then retries all of them.
func (r *run) checkRequests(s *server, wanted []string) {
	const hasItem = `select exists (select from dedup_sighting where scope = $1 and key = $2 and origin_attempt = $3 and state = 'open')`
	answers := make([]*client.Verdict, len(r.sends))
	for _, retry := range []bool{false, true} {
		for i, sent := range r.sends {
			want, _, _ := strings.Cut(wanted[i], "\n") // without its releases
			req := &client.DocumentRequest{Scope: r.regs[i].TenantFlow, Document: sent.record.Value, Attempt: strconv.Itoa(i), Headers: map[string]string{}}
			for _, h := range sent.record.Headers {
				req.Headers[h.Key] = string(h.Value)
			}
			s.flow = r.flowOf(i)
			v, err := s.CheckDocument(r.t.Context(), req)
			if refused, is := errors.AsType[*client.Error](err); is {
				require.Equal(r.t, strings.TrimSuffix(want, opensReview), "INVALID "+refused.Code, "API: %s", sent.text)
				continue
			}
			require.NoError(r.t, err)
			got := strings.TrimSpace(map[bool]string{false: v.Status, true: "DRIFT"}[v.PayloadHashDrift] + " " + v.Reason)
			require.Equal(r.t, v.Status == "NEW" || got == "DRIFT correction" || r.regs[i].Observe, *v.Process, sent.text)
			if strings.Contains(want, "version-of=") {
				got += fmt.Sprint(" version-of=", 1+slices.IndexFunc(answers[:i], func(first *client.Verdict) bool { return first != nil && *first.Process && first.ID == v.VersionOf }))
			}
			var open bool
			require.NoError(r.t, pool.QueryRow(r.t.Context(), hasItem, cmp.Or(v.LedgerScope, v.Scope), v.Key, req.Attempt).Scan(&open))
			require.Equal(r.t, want, got+map[bool]string{true: opensReview}[open], "API, retry %v: %s", retry, sent.text)
			if retry {
				require.Equal(r.t, []uuid.UUID{answers[i].ID, answers[i].VersionOf}, []uuid.UUID{v.ID, v.VersionOf}, sent.text)
			}
			answers[i] = v
		}
	}
}

// BenchmarkRequest sends new invoices of 2 KB one at a time. Its time includes the client and PostgreSQL.
func BenchmarkRequest(b *testing.B) {
	cfg, _, err := config.Load("", []string{"DEDUP_PRESET=hub"}, "topics.raw")
	require.NoError(b, err)
	set, err := cfg.Rules()
	require.NoError(b, err)
	s := newServer(b)
	s.flow = flow{&decode.Evaluator{Keyer: rules.NewKeyer(set), MaxRecord: cfg.Topics.MaxRecordBytes}, set}
	lines := strings.Repeat("LIN+1++4000862141404:SRV'QTY+47:5'PRI+AAA:12.5'", 40)
	for _, with := range []string{"key", "document"} {
		b.Run(with, func(b *testing.B) {
			for b.Loop() {
				n := uuid.NewString()[:30]
				invoice := []byte("UNB+UNOC:3+A+B+261102:0930+7'UNH+1+INVOIC:D:96A:UN'BGM+380+" + n + "+9'DTM+137:20261102:102'" + lines + "UNT+124+1'UNZ+1+7'")
				var v *client.Verdict
				if with == "key" {
					v, err = s.CheckAndRegister(b.Context(), &client.CheckRequest{Scope: "acme:api", Key: n, PayloadSHA256: fmt.Sprintf("%x", sha256.Sum256(invoice))})
				} else {
					v, err = s.CheckDocument(b.Context(), &client.DocumentRequest{Scope: "acme:rest", Document: invoice})
				}
				require.NoError(b, err)
				require.Equal(b, client.StatusNew, v.Status)
			}
		})
	}
}

func TestOfOneCallOnlyDocumentsAreCorrections(t *testing.T) {
	t.Parallel()
	scope, calls := uuid.NewString()+":in", make([]ledger.Request, 4)
	for i := range calls {
		calls[i] = ledger.Request{
			AllowedIngress: "api", ByDocument: i%2 == 1,
			Origin:     ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: strconv.Itoa(i)},
			TenantFlow: scope, Keys: []ledger.Key{{Scope: scope, Key: "hdr:1", Window: time.Hour}},
			PayloadSHA256: [32]byte{byte(i)}, HashMode: ledger.HashRaw, OnDrift: ledger.DriftPass,
		}
	}
	answer, err := postgres.RegisterRequests(t.Context(), calls)
	require.NoError(t, err)
	for i, want := range []string{"NEW", "DRIFT correction", "DRIFT", "DRIFT correction"} {
		require.Equal(t, want, result(answer.Results[i].Verdict, answer.Results[i].Reason), i)
	}
}

// Like TestCasesThroughTheAPI, it is not parallel.
func TestAWithdrawnDocumentsHeldCopyGetsAnItem(t *testing.T) {
	for _, hub := range []bool{true, false} {
		for _, version := range []string{"", "quantity=10 function=5"} {
			for _, releases := range []bool{true, false} {
				t.Run(fmt.Sprint(hub, " ", version, " ", releases), func(t *testing.T) { withdrawAfterACopy(t, hub, version, releases) })
			}
		}
	}
}

func withdrawAfterACopy(t *testing.T, hub bool, version string, releases bool) {
	t.Helper()
	cases, err := parseCases("case\nflow aliases: [document], entry: both\n" + strings.Repeat("send order.edi control=2 "+version+" -> SEEN\n", 3) + "send order.edi -> NEW")
	require.NoError(t, err)
	cases[0].hub = hub
	r, s := newRun(t, &cases[0], postgres), newServer(t)
	_, err = pool.Exec(t.Context(), "update dedup_position set known_by = dedup_server()")
	require.NoError(t, err)
	s.flow = r.flowOf(0)
	processes := func(i int, attempt string) bool {
		v, err := s.CheckDocument(t.Context(), &client.DocumentRequest{Scope: r.regs[0].TenantFlow, Document: r.sends[i].record.Value, Attempt: attempt})
		require.NoError(t, err)
		return *v.Process
	}
	withdraw := func(attempt string) {
		_, err := postgres.Withdraw(t.Context(), ledger.Withdrawal{Key: r.regs[0].Keys[0], Client: auth.LocalName, Attempt: attempt})
		require.NoError(t, err)
	}
	items := func() (offsets []int) {
		const open = `select array(select origin_offset from dedup_sighting where scope = $1 and state = 'open')`
		require.NoError(t, pool.QueryRow(t.Context(), open, r.regs[0].TenantFlow).Scan(&offsets))
		return offsets
	}
	require.True(t, version == "" || processes(3, "order"))
	require.True(t, processes(0, "a"))
	r.regs = r.regs[:2]
	r.register(0, 1)
	require.Empty(t, items())
	withdraw("a")
	withdraw("a")
	require.Equal(t, []int{1}, items(), "the newest copy")
	require.True(t, processes(0, "b"))
	require.Empty(t, items(), "a delivery closes it")
	withdraw("b")
	require.Equal(t, []int{1}, items(), "nobody has the document again")
	if releases {
		r.ids[r.results[1].Entry.FirstID()] = 0
		require.Contains(t, r.release(1), "sent")
	}
	r.regs = r.regs[:3]
	v, reason := s.flow.Decide(&r.regs[2], &r.register(2, 1).results[2])
	require.Equal(t, !releases, v == ledger.New || ledger.IsCorrection(v, reason), "it is delivered once")
	require.Empty(t, items())
}

func TestAWithdrawnInvoiceIsNeitherForgottenNorDoubledByARestore(t *testing.T) {
	cases, err := parseCases(`case
		preset hub
		send invoice.ubl @flow=as2               -> SEEN
		send invoice.ubl @flow=as2 total=1       -> DRIFT hash.body/4
		send invoice.ubl @flow=sftp @partition=1 -> NEW`)
	require.NoError(t, err)
	r, s := newRun(t, &cases[0], postgres), newServer(t)
	exec := func(sql string, args ...any) {
		_, err := pool.Exec(t.Context(), sql, args...)
		require.NoError(t, err)
	}
	exec("update dedup_position set known_by = dedup_server()")
	s.flow, r.regs = r.flowOf(0), r.regs[:1]
	_, err = s.CheckDocument(t.Context(), &client.DocumentRequest{Scope: r.regs[0].TenantFlow, Document: r.sends[0].record.Value, Attempt: "a"})
	require.NoError(t, err)
	key := r.register(0, 1).regs[0].Keys[0]
	_, err = postgres.Withdraw(t.Context(), ledger.Withdrawal{Key: key, Client: auth.LocalName, Attempt: "a"})
	require.NoError(t, err)
	r.regs = r.regs[:3]
	require.Equal(t, cases[0].verdicts(), r.register(1, 1).verdicts())

	t.Log("the held copy is recovered after the delivered one")
	exec("delete from dedup_sighting where scope = $1", key.Scope)
	exec("update dedup_position set d_offset = 0 where topic_id = $1 and partition = 0", r.topic.String())
	r.learn(r, 0, 1)
	require.Equal(t, "SEEN", r.withItems()[0])
	require.Equal(t, "refused original", r.release(0))
}
