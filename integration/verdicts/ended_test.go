package verdicts

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// afterDays runs a case whose first record was filtered some days ago, in chunks of a size. In its lines,
// THEN and NOW stand for that day and today. The table of cases cannot move the ledger's clock.
func afterDays(t *testing.T, days, size int, lines string) (*verdictCase, *run) {
	t.Helper()
	now := time.Now().UTC()
	then := now.AddDate(0, 0, -days)
	dates := strings.NewReplacer("THEN", then.Format("20060102"), "NOW", now.Format("20060102"), "ISO", then.Format(time.DateOnly))
	cases, err := parseCases("case\npreset hub\n" + dates.Replace(lines))
	require.NoError(t, err)
	c := &cases[0]
	for _, s := range c.sends {
		s.record.Timestamp = now
	}

	r := newRun(t, c, postgres)
	all := r.regs
	r.regs = all[:1]
	r.register(0, 1)
	_, err = pool.Exec(t.Context(), "select dedup_month($1)", then)
	require.NoError(t, err)
	const age = `update dedup_ledger set first_seen_at = $2, expires_at = expires_at - (first_seen_at - $2) where origin_topic = $1`
	_, err = pool.Exec(t.Context(), age, r.topic.String(), then)
	require.NoError(t, err)

	r.regs = all
	return c, r.register(1, size)
}

func TestACopyAfterItsWindowNeedsAReview(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		days  int
		lines string
	}{
		"an order on day 61": {61, `
			send message.edi date=THEN                          -> NEW
			send message.edi date=THEN control=2                -> DRIFT drift.after_window +review
			send message.edi date=THEN control=3                -> DRIFT drift.repeated
			send message.edi date=THEN bgm=220+A+5 quantity=30  -> DRIFT drift.after_window +review
			send message.edi date=THEN bgm=220+B+9              -> NEW
			release 2                                           -> sent version-of=1
			send message.edi date=THEN control=4                -> SEEN`},
		"a number that is used again": {61, `
			send message.edi date=THEN            -> NEW
			send message.edi date=THEN control=2  -> DRIFT drift.after_window +review
			send message.edi date=NOW control=3   -> NEW
			send message.edi date=NOW control=4   -> SEEN`},
		"an invoice on day 181, also in its other form": {181, `
			send invoice.edi date=THEN            -> NEW
			send invoice.edi date=THEN control=2  -> DRIFT drift.after_window +review
			send vat.ubl date=ISO                 -> DRIFT drift.after_window +review`},
		"EDIFACT after an ended UBL": {181, `
			send vat.ubl date=ISO                 -> NEW
			send invoice.edi date=THEN            -> DRIFT drift.after_window +review
			release 2                             -> sent version-of=1
			send invoice.edi date=THEN control=2  -> SEEN`},
		"beyond 400 days": {401, `
			send message.edi date=THEN  -> NEW
			send message.edi date=THEN  -> NEW`},
		"under a window of the flow's own": {61, `
			flow window: 30d
			send message.edi date=THEN  -> NEW
			send message.edi date=THEN  -> NEW`},
	} {
		t.Run(name, func(t *testing.T) {
			for _, size := range []int{1, ledger.MaxChunk} {
				c, r := afterDays(t, c.days, size, c.lines)
				require.Equal(t, c.with(c.wanted()), c.with(r.withItems()))
				require.Equal(t, c.verdicts()[1:], r.explained()[1:])
			}
		})
	}
}

func TestACopyAfterItsWindowKeepsItsVerdictWhenItIsRedelivered(t *testing.T) {
	t.Parallel()
	c, r := afterDays(t, 61, 1, `
		send message.edi date=THEN            -> NEW
		send message.edi date=THEN control=2  -> DRIFT drift.after_window +review
		send message.edi date=THEN control=3  -> DRIFT drift.repeated`)
	require.Equal(t, c.wanted(), r.register(1, ledger.MaxChunk).withItems())
}

// It is not parallel; see TestCasesThroughTheAPI.
func TestTheAPIFindsAnEndedRow(t *testing.T) {
	_, r := afterDays(t, 61, 1, "send message.edi date=THEN -> NEW")
	request := ledger.Request{Registration: r.regs[0], ByDocument: true, Shared: true}
	request.Origin = ledger.Origin{Ingress: ledger.IngressAPI, Client: "gateway", Attempt: "1"}
	_, err := pool.Exec(t.Context(), "update dedup_position set known_by = dedup_server()")
	require.NoError(t, err)

	answer, err := postgres.RegisterRequests(t.Context(), []ledger.Request{request})
	require.NoError(t, err)
	require.Equal(t, "DRIFT drift.after_window", result(answer.Results[0].Verdict, answer.Results[0].Reason))
}

func TestStoredFilesAndInvoicesOfKeyVersion9AreFound(t *testing.T) {
	t.Parallel()
	r := runOf(t, `
		send list.csv                      -> NEW
		send list-without-end.csv stock=4  -> NEW
		send invoice.edi                   -> NEW
		send list-without-end.csv          -> NEW
		send list.csv stock=4              -> NEW
		send invoice.edi control=2         -> NEW`)
	old := r.regs[:3:3]
	for i := range old {
		old[i].Keys = old[i].Keys[:1] // that version gave them no alias
	}
	chunk := &ledger.Chunk{Ingress: ledger.IngressKafka, Advances: r.advances(0, 3), Registrations: old}
	_, err := postgres.Register(t.Context(), chunk)
	require.NoError(t, err)

	require.Equal(t, []string{"DRIFT drift.equal_file", "DRIFT drift.equal_file", "SEEN"}, r.register(3, 1).verdicts()[3:])
}

func TestAnImportGivesAnInvoiceOfKeyVersion9ItsName(t *testing.T) {
	t.Parallel()
	r := runOf(t, "send invoice.edi -> NEW\nsend vat.ubl -> NEW")
	old := r.regs[0]
	file := r.regs[0]
	old.Keys = old.Keys[:1]
	_, err := postgres.Register(t.Context(), &ledger.Chunk{Ingress: ledger.IngressKafka, Advances: r.advances(0, 1), Registrations: []ledger.Registration{old}})
	require.NoError(t, err)

	file.Origin = ledger.Origin{Ingress: ledger.IngressImport, Client: "old/", Attempt: "invoice.edi"}
	file.RecordTime = time.Now()
	for range 2 {
		results, err := postgres.ImportDocuments(t.Context(), []ledger.Registration{file}, false)
		require.NoError(t, err)
		require.Equal(t, ledger.Known, results[0].Outcome)
	}
	require.Equal(t, "DRIFT drift.same_invoice", r.register(1, 1).verdicts()[1])
}
