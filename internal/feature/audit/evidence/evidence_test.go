package evidence

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/diff"
	"dedupledger/ledger"
)

// history builds a Source, one minute per event.
type history struct {
	Source
	payloads map[[32]byte]string
	row      *ledger.Found
	reads    int
}

func accepted(key, payload string) *history {
	h := &history{Scope: "acme:as2", Key: key, Reader: "auditor", payloads: map[[32]byte]string{}}
	h.Content = func(a *explain.Arrival) ([]byte, string) {
		h.reads++
		if payload, kept := h.payloads[a.SHA256]; kept {
			return []byte(payload), ""
		}
		return nil, "expired"
	}
	h.row = &ledger.Found{Forwarded: ledger.ForwardedCommitted}
	h.row.Scope, h.row.Key, h.row.PayloadSHA256, h.row.FirstSeenAt = h.Scope, key, h.keep(payload), h.next()
	h.row.Origin.Ingress = ledger.IngressKafka
	h.row.RecordTime = h.next().Add(-time.Hour)
	h.Events = []ledger.Event{{At: h.next(), Row: h.row}}
	return h
}

func (h *history) next() time.Time { return time.Date(2026, 11, 2, 9, len(h.Events), 0, 0, time.UTC) }

func (h *history) keep(payload string) [32]byte {
	h.payloads[sha256.Sum256([]byte(payload))] = payload
	return sha256.Sum256([]byte(payload))
}

func (h *history) resend(v ledger.Verdict, payload string) *ledger.RecordEvent {
	x := &ledger.RecordEvent{SeenAt: h.next(), RecordTime: h.next(), Scope: h.Scope, Key: h.Key, RowKey: h.Key, Verdict: v, PayloadSHA256: h.keep(payload), RowFirstSeenAt: h.row.FirstSeenAt}
	h.Events = append(h.Events, ledger.Event{At: x.SeenAt, Record: x})
	return x
}

func (h *history) act(a *ledger.AuditEvent) {
	h.Events = append(h.Events, ledger.Event{At: h.next(), Audit: a})
}

func (h *history) write(t *testing.T, complete bool, want ...string) string {
	t.Helper()
	html, is, err := Write(&h.Source)
	require.NoError(t, err)
	require.Equal(t, complete, is, "%s", html)
	require.Equal(t, complete, !strings.Contains(string(html), "is incomplete"))
	for _, text := range want {
		require.Contains(t, string(html), text)
	}
	return string(html)
}

func TestCopiesDifferencesAndDecisions(t *testing.T) {
	t.Parallel()
	h := accepted("edifact:A:14/B:14/77", "UNB+A'BGM+380+R1'NAD+SU+A'NAD+BY+B'QTY+5'")
	h.resend(ledger.Seen, "UNB+A'BGM+380+R1'NAD+SU+A'NAD+BY+B'QTY+5'")
	x := h.resend(ledger.Drift, "UNB+A'BGM+380+R1'NAD+SU+A'NAD+BY+B'QTY+6'")
	h.resend(ledger.Drift, "UNB+A'BGM+380+R1'NAD+SU+A'NAD+BY+B'QTY+6'")
	x.State, x.Action = "released", 7
	h.act(&ledger.AuditEvent{ID: 7, Actor: "maria", Kind: "release", Reason: "INC-88"})
	h.act(&ledger.AuditEvent{ID: 8, Actor: "onlooker", Kind: "payload"})
	h.act(&ledger.AuditEvent{ID: 9, Actor: "maria", Kind: "release", Target: "raw/0/1", Detail: []byte(`{"outcome":"failed"}`)})
	page := h.write(t, true, "Pass on the copy at raw/0/1 (failed)", "Document R1", "arrived 4 times: 2 delivered, 1 resent and held, 1 held for review",
		"2026-11-02 08:00:00", "2026-11-02 09:00:00", fmt.Sprintf("%x", x.PayloadSHA256), "<del>5</del>", "<ins>6</ins>", "Pass on copy 3", "maria", "INC-88")
	require.Equal(t, 2, h.reads, "one for each version")
	require.NotContains(t, page, "onlooker")
	require.NotContains(t, page, "missing or unknown")
}

func TestSaysWhatIsUnknownOrMissing(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]struct {
		change   func(*history, *ledger.RecordEvent)
		complete bool
	}{
		"time of receipt is unknown":           {func(h *history, _ *ledger.RecordEvent) { h.row.RecordTime = time.Time{} }, true},
		"499 further copies were only counted": {func(h *history, _ *ledger.RecordEvent) { h.row.RetryCount = 500 }, true},
		"arrived 501 times": {func(h *history, _ *ledger.RecordEvent) {
			h.row.RetryCount = 500
			h.row.DriftCount = 1
		}, true},
		"<dt>Flow</dt>":              {func(_ *history, x *ledger.RecordEvent) { x.Flow = "shop" }, true},
		"Not known: the sender":      {func(h *history, _ *ledger.RecordEvent) { h.Key = "file:1" }, true},
		"copy 1 is missing: expired": {func(h *history, _ *ledger.RecordEvent) { delete(h.payloads, h.row.PayloadSHA256) }, false},
		"The copy is binary":         {func(h *history, x *ledger.RecordEvent) { x.PayloadSHA256 = h.keep("\x00") }, false},
		"at least 2 times":           {func(h *history, _ *ledger.RecordEvent) { h.Truncated = true }, false},
		"further copies: 2025-01":    {func(h *history, _ *ledger.RecordEvent) { h.Unsearched = []string{"2025-01"} }, false},
		"Who decided on copy 2": {func(_ *history, x *ledger.RecordEvent) {
			x.State = "dismissed"
			x.Action = 9
		}, false},
		"accepted copy is not listed": {func(h *history, _ *ledger.RecordEvent) { h.Events = h.Events[1:] }, false},
		"not the 3 others": {func(h *history, _ *ledger.RecordEvent) {
			for i := range maxComparisons + 2 {
				h.resend(ledger.Drift, fmt.Sprint(i))
			}
		}, false},
	} {
		h := accepted("hdr:1", "a")
		c.change(h, h.resend(ledger.Drift, "b"))
		h.write(t, c.complete, want)
		require.LessOrEqual(t, h.reads, maxComparisons+1)
	}
}

func TestCopiesOfOneBatchAreInOrderOfReceipt(t *testing.T) {
	t.Parallel()
	h := accepted("hdr:1", "a")
	h.resend(ledger.Seen, "a")
	h.resend(ledger.Drift, "b").RecordTime = h.row.RecordTime.Add(-time.Hour)
	h.Events[1].At, h.Events[2].At = h.Events[0].At, h.Events[0].At
	require.Regexp(t, `(?s)Delivered\..*Sent to review\..*Resend\.`, h.write(t, true))
}

func TestPartnerTextStaysText(t *testing.T) {
	t.Parallel()
	const markup = "</title><script>\u202e"
	const encoded = "%3C%2Ftitle%3E%3Cscript%3E%E2%80%AE"
	h := accepted("ubl:"+encoded+"/"+encoded+"/"+encoded, "<SellerTradeParty><Name><![CDATA["+markup+"]]></Name></SellerTradeParty>")
	h.Reader, h.row.SourceService = markup, markup
	x := h.resend(ledger.Drift, markup)
	x.Key = markup
	h.act(&ledger.AuditEvent{Actor: markup, Kind: markup, Reason: markup})
	page := h.write(t, true, "&lt;script&gt;⟨U&#43;202E⟩", `http-equiv="Content-Security-Policy"`)
	require.NotRegexp(t, "<script|\u202e|src=|href=|url\\(", page)
	require.Equal(t, 1, strings.Count(page, "</title>"))
}

func TestParties(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{
		"ubl:cn/vat:DE1/RE%2F7/2026-11-02": "[{Document type Credit note} {Issuer VAT DE1} {Document number RE/7} {Document date 2026-11-02}]",
		"edifact:M%FCller/B/7/T":           "[{Sender Müller} {Recipient B} {Transmission number 7}]",
		"document:A/B/set:2/1:2/ab":        "[{Sender A} {Recipient B} {Document number 1; 2}]",
		"as2:A/cut~9f":                     "[{Sender A}]",
		"cxml:1@x/T":                       "[{Message ID 1@x}]",
		"json:1/2":                         "[]",
		"":                                 "[]",
	} {
		require.Equal(t, want, fmt.Sprint(keyFacts(key)), key)
	}
	const isa = "ISA*00* *00* *ZZ*A*ZZ*B*261129*1402*U*00401*1*0*P*>"
	for payload, want := range map[string]string{
		"UNB+A'BGM+380+R?+1:2+9'NAD+SU+40::9++O?'Neil'NAD+BY+41'BGM+380+R2'": "[{Document number R+1; R2} {Seller O'Neil 40} {Buyer 41}]",
		"UNA;*.! ~UNB*A~BGM*380*R1;2~":                                       "[{Document number R1}]",
		isa + "~BIG*20261102*R1~N1*SE*Acme*92*7~":                            "[{Document number R1} {Seller Acme 7}]",
		isa + "\nBEG*00*SA*P1\n":                                             "[{Document number P1}]",
		"<r:A xmlns:r='x'><r:ExchangedDocument><ID>7</ID></r:ExchangedDocument><BuyerTradeParty><Name> B\n C </Name>": "[{Document number 7} {Buyer B C}]",
		"<Invoice><InvoiceLine><ID>1</ID></InvoiceLine></Invoice>":                                                    "[]",
		"UNA": "[]", "ISA": "[]", "": "[]",
	} {
		require.Equal(t, want, fmt.Sprint(contentFacts(diff.Open(container.Reader{}, []byte(payload)))), payload)
	}
}

func FuzzWrite(f *testing.F) {
	f.Add("ubl:inv/a/b", "UNA:+.? 'UNB+A'BGM+1+2'", "<Invoice><ID>1</ID></Invoice>")
	f.Add("x12:a/b/c", "ISA*00* *00* *ZZ*A*ZZ*B*261129*1402*U*00401*1*0*P*>~BIG*1*2~", `{"a":1}`)
	f.Fuzz(func(t *testing.T, key, original, changed string) {
		h := accepted(key, original)
		h.resend(ledger.Drift, changed)
		html, _, err := Write(&h.Source)
		require.NoError(t, err)
		require.NotContains(t, string(html), "<script")
	})
}
