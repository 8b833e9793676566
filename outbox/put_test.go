package outbox_test

import (
	"database/sql"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/stdlib"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

func TestOneRowPerIntention(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a", KeyFormat: outbox.Counter}, outbox.Agreement{Partner: "b"})
	for _, partner := range []string{"a", "b"} {
		m := outbox.Message{Partner: partner, Intention: "order/1", Payload: []byte("x")}
		tx, err := f.pool.Begin(t.Context())
		require.NoError(t, err)
		first, err := outbox.Put(t.Context(), tx, m)
		require.NoError(t, err)
		var rival errgroup.Group
		var second outbox.PutResult
		rival.Go(func() (err error) {
			second, err = f.try(m)
			return err
		})
		testbed.UntilSQL(t, f.pool, "select exists (select from pg_stat_activity where $1 = any(pg_blocking_pids(pid)))", tx.Conn().PgConn().PID())
		require.NoError(t, tx.Commit(t.Context()))
		require.NoError(t, rival.Wait())
		require.True(t, first.Created)
		require.Equal(t, outbox.PutResult{ID: first.ID, Key: first.Key}, second)

		m.Payload = []byte("y")
		_, err = f.try(m)
		require.ErrorIs(t, err, outbox.ErrPayloadChanged)
	}
	require.Equal(t, 2, f.count())
}

func TestRollbackAndRepeatUseNoKey(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a", KeyFormat: outbox.TypeDateCounter, CounterDigits: 4}, outbox.Agreement{Partner: "b", KeyFormat: outbox.Counter})
	testbed.Exec(t, f.pool, "begin; select dedup_outbox_put('a', 'lost', 'x', 'ORD'); rollback")
	require.Empty(t, f.drain(nil))
	key := f.put("a", "1")
	day := testbed.Value[time.Time](t, f.pool, "select created_at from dedup_outbox").UTC().Format("20060102")
	require.Equal(t, "ORD-"+day+"-0001", key)
	require.Equal(t, []string{"000000001", "000000001", "000000002"}, []string{f.put("b", "1"), f.put("b", "1"), f.put("b", "2")})
}

func TestPartnersNeverShareATransportID(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a", Envelope: outbox.AS2, KeyFormat: "{counter}@x", AS2From: "X", AS2To: "A"},
		outbox.Agreement{Partner: "b", Envelope: outbox.AS2, KeyFormat: "{counter}@x", AS2From: "X", AS2To: "B"})
	require.NotEqual(t, f.put("a", "1"), f.put("b", "1"))
}

func TestISA13WrapsOnlyOutsideTheWindow(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a", Envelope: outbox.X12})
	put := func(intention, key string, want error) {
		t.Helper()
		r, err := f.try(outbox.Message{Partner: "a", Intention: intention, Payload: []byte(x12)})
		require.ErrorIs(t, err, want)
		require.Equal(t, key, r.Key)
	}
	put("first", "000000001", nil)
	testbed.Exec(t, f.pool, "update dedup_outbox_counter set value = 999999998")
	put("last", "999999999", nil)
	f.elapse(100) // an unsent message keeps its key at any age
	put("wrapped", "", outbox.ErrCounterExhausted)
	require.Len(t, f.drain(nil), 2)
	f.elapse(89)
	put("wrapped", "", outbox.ErrCounterExhausted)
	f.elapse(2)
	put("wrapped", "000000001", nil)
	require.Equal(t, outbox.AckUnsent, f.ack("000000001", ""), "a late receipt for the first message")
	require.Len(t, f.drain(nil), 1)
}

func TestBadMessagesStoreNothing(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a"}, outbox.Agreement{Partner: "short", KeyFormat: "{type}{uuid}", MaxLength: 37},
		outbox.Agreement{Partner: "unb", Envelope: outbox.EDIFACT, KeyFormat: "{type}{counter}"},
		outbox.Agreement{Partner: "isa", Envelope: outbox.X12, KeyFormat: "{type}{counter}", CounterDigits: 8},
		outbox.Agreement{Partner: "as2", Envelope: outbox.AS2, KeyFormat: "{uuid}@x"},
		outbox.Agreement{Partner: "typed", KeyFormat: outbox.TypeDateCounter})
	x := []byte("x")
	for i, c := range []struct {
		want error
		m    outbox.Message
	}{
		{outbox.ErrNoAgreement, outbox.Message{Partner: "nobody", Intention: "1", Payload: x}},
		{outbox.ErrKeyDoesNotFit, outbox.Message{Partner: "short", Intention: "1", Type: "AB", Payload: x}},
		{outbox.ErrKeyDoesNotFit, outbox.Message{Partner: "unb", Intention: "1", Type: "ORDERS", Payload: []byte(edifact)}},
		{outbox.ErrKeyDoesNotFit, outbox.Message{Partner: "isa", Intention: "1", Type: "A", Payload: []byte(x12)}},
		{outbox.ErrEnvelope, outbox.Message{Partner: "as2", Intention: "1", Payload: x}},
		{outbox.ErrEnvelope, outbox.Message{Partner: "as2", Intention: "1", Payload: x, Headers: map[string]string{"as2-from": `" "`}}},
		{outbox.ErrInvalid, outbox.Message{Partner: "a", Intention: "1", Payload: x, Headers: map[string]string{"Name": "M\xfcller"}}},
		{outbox.ErrInvalid, outbox.Message{Partner: "a", Intention: "M\xfcller/1", Payload: x}},
		{outbox.ErrInvalid, outbox.Message{Partner: "typed", Intention: "1", Payload: x, Type: "A+B"}},
		{outbox.ErrInvalid, outbox.Message{Partner: "a", Payload: x}},
		{outbox.ErrInvalid, outbox.Message{Partner: "a", Intention: "\x00", Payload: x}},
		{outbox.ErrInvalid, outbox.Message{Partner: "a", Intention: "1"}},
		{outbox.ErrInvalid, outbox.Message{Partner: "a", Intention: "1", Payload: make([]byte, outbox.MaxPayload+1)}},
		{outbox.ErrInvalid, outbox.Message{Partner: "a", Intention: "1", Payload: x, Headers: map[string]string{"A": "b\r\nC: d"}}},
		{outbox.ErrInvalid, outbox.Message{Partner: "a", Intention: "1", Payload: x, Headers: map[string]string{"idempotency-key": "k"}}},
	} {
		_, err := f.try(c.m)
		require.ErrorIs(t, err, c.want, i)
	}
	require.Zero(t, f.count())
	require.Zero(t, testbed.Value[int](t, f.pool, "select count(*) from dedup_outbox_counter"))
}

func TestBadAgreements(t *testing.T) {
	t.Parallel()
	f := setup(t)
	for rule, a := range map[string]outbox.Agreement{
		"partner is":          {Partner: "a/b"},
		"envelope is":         {Partner: "a", Envelope: "ftp"},
		"counter or uuid":     {Partner: "a", KeyFormat: "{type}"},
		"known fields":        {Partner: "a", KeyFormat: "{time}{counter}"},
		"at domain":           {Partner: "a", Envelope: outbox.AS4},
		"window is":           {Partner: "a", Window: -time.Hour},
		"at least 36":         {Partner: "a", Envelope: outbox.EDIFACT, KeyFormat: outbox.UUID},
		"at least 15":         {Partner: "a", Envelope: outbox.EDIFACT, CounterDigits: 15},
		"takes 35":            {Partner: "a", MaxLength: 35},
		"8 counter digits":    {Partner: "a", Envelope: outbox.X12, CounterDigits: 8},
		"format A{counter}":   {Partner: "a", Envelope: outbox.X12, KeyFormat: "A{counter}", CounterDigits: 8},
		"set together":        {Partner: "a", AS2From: "A"},
		"one of url":          {Partner: "a", Destination: outbox.Destination{Dir: "/a", Topic: "a"}},
		"without credentials": {Partner: "a", Destination: outbox.Destination{URL: "https://user:secret@a.example/"}},
		"dir is absolute":     {Partner: "a", Destination: outbox.Destination{Dir: "a"}},
		"suffix is plain":     {Partner: "a", Destination: outbox.Destination{Dir: "/a", Suffix: "/b"}},
	} {
		err := outbox.SetAgreement(t.Context(), f.pool, a)
		require.ErrorIs(t, err, outbox.ErrInvalid)
		require.ErrorContains(t, err, rule)
	}
}

func TestMigrateConcurrently(t *testing.T) {
	t.Parallel()
	f := fixture{t, bed.Pool(t)}
	require.ErrorIs(t, f.relay(outbox.RelayConfig{}, accept).Run(t.Context()), outbox.ErrNotMigrated)
	var group errgroup.Group
	for range 2 {
		group.Go(func() error { return outbox.Migrate(t.Context(), f.pool) })
	}
	require.NoError(t, group.Wait())
	require.Empty(t, f.drain(nil))
}

func TestPurgeKeepsUnfinishedRowsAndTheWindow(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a"})
	dead := f.put("a", "dead")
	f.drain(&outbox.SendError{Code: "no", Permanent: true})
	testbed.Exec(t, f.pool, `insert into dedup_outbox (partner, intention, key, envelope, payload, headers, input_sha256, status, finished_at)
		select 'a', n, n, 'none', '', '{}', '', 'acked', now() from generate_series(1, 5100) n`)
	for _, c := range []struct{ elapse, age, want int }{{89, 1, 0}, {2, 100, 0}, {0, 1, 5100}} {
		f.elapse(c.elapse)
		deleted, err := outbox.Purge(t.Context(), f.pool, time.Duration(c.age)*24*time.Hour, nil)
		require.NoError(t, err)
		require.EqualValues(t, c.want, deleted)
	}
	f.expect(dead, outbox.Dead, "no")
}

func TestAgreementIsReplaced(t *testing.T) {
	t.Parallel()
	want := outbox.Agreement{
		Partner: "a", Envelope: outbox.HTTP, KeyFormat: "A{counter}", CounterDigits: 3, CounterStart: 70,
		MaxLength: 4, Window: 48 * time.Hour, ReceiptTimeout: time.Minute, Ordered: true,
		Destination: outbox.Destination{Topic: "orders", Scope: "a:b"},
	}
	f := setup(t, outbox.Agreement{Partner: "a"}, want)
	got, err := outbox.GetAgreement(t.Context(), f.pool, "a")
	require.NoError(t, err)
	require.Equal(t, want, got)
	require.Equal(t, "A070", f.put("a", "1"))
}

func TestSharedCounterWraps(t *testing.T) {
	t.Parallel()
	agreement := func(partner string, digits int, window time.Duration) outbox.Agreement {
		return outbox.Agreement{Partner: partner, Envelope: outbox.HTTP, KeyFormat: "{counter}", CounterDigits: digits, CounterStart: 9, Window: window}
	}
	f := setup(t, agreement("a", 1, 72*time.Hour), agreement("b", 1, time.Hour), agreement("wide", 3, time.Hour))
	require.Equal(t, "009", f.put("wide", "1"))
	require.Equal(t, "010", f.put("wide", "2"))
	require.Equal(t, "9", f.put("a", "1"))
	require.Equal(t, "011", f.put("wide", "3"))
	for range 2 { // unsent, then within a's window
		_, err := f.try(outbox.Message{Partner: "b", Intention: "1", Payload: []byte("x")})
		require.ErrorIs(t, err, outbox.ErrCounterExhausted)
		f.drain(nil)
		f.elapse(2)
	}
	require.Equal(t, "9", f.put("b", "1"))
}

func TestPutSQL(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a", Envelope: outbox.EDIFACT})
	db := stdlib.OpenDBFromPool(f.pool)
	defer db.Close()
	put := func(payload string, end func(*sql.Tx) error) (outbox.PutResult, error) {
		tx, err := db.BeginTx(t.Context(), nil)
		require.NoError(t, err)
		defer func() { require.NoError(t, end(tx)) }()
		return outbox.PutSQL(t.Context(), tx, outbox.Message{Partner: "a", Intention: "1", Payload: []byte(payload), Headers: map[string]string{"A": "ü"}})
	}
	for _, end := range []func(*sql.Tx) error{(*sql.Tx).Rollback, (*sql.Tx).Commit} {
		r, err := put(edifact, end)
		require.NoError(t, err)
		require.Equal(t, outbox.PutResult{ID: r.ID, Key: "000000001", Created: true}, r)
	}
	_, err := put(edifact+" ", (*sql.Tx).Rollback)
	require.ErrorIs(t, err, outbox.ErrPayloadChanged)
	_, err = outbox.PutSQL(t.Context(), db, outbox.Message{Partner: "a", Intention: "2", Payload: []byte(edifact)})
	require.ErrorContains(t, err, "not a transaction")
	sent := f.drain(nil)
	require.Len(t, sent, 1)
	require.Equal(t, replace(edifact, "CONTROLNO", "000000001"), string(sent[0].Payload))
	require.Equal(t, map[string]string{"A": "ü"}, sent[0].Headers)
}

func TestFunctionsUseTheirOwnSchema(t *testing.T) {
	t.Parallel()
	shop, other := setup(t, outbox.Agreement{Partner: "a", ReceiptTimeout: time.Hour}), setup(t, outbox.Agreement{Partner: "a"})
	schema := testbed.Value[string](t, shop.pool, "select current_schema()")
	key := testbed.Value[string](t, other.pool, "select key from "+schema+".dedup_outbox_put('a', '1', 'x')")
	require.Len(t, shop.drain(nil), 1)
	require.Equal(t, "applied", testbed.Value[string](t, other.pool, "select "+schema+".dedup_outbox_ack('a', $1)", key))
	require.Zero(t, other.count())

	// Migrate follows a renamed schema.
	renamed := fixture{t, bed.Pool(t)}
	name := testbed.Value[string](t, renamed.pool, "select current_schema()")
	testbed.Exec(t, other.pool, "drop schema "+name+"; alter schema "+schema+" rename to "+name)
	require.NoError(t, outbox.Migrate(t.Context(), renamed.pool))
	renamed.put("a", "2")
	require.Equal(t, 2, renamed.count())
}

func TestCancel(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a", Ordered: true})
	first, second := f.put("a", "1"), f.put("a", "2")
	for range 2 {
		require.NoError(t, outbox.Cancel(t.Context(), f.pool, "a", first))
	}
	require.Equal(t, first, f.put("a", "1"))
	require.Equal(t, second, f.drain(&outbox.SendError{Code: "lost"})[0].Key)
	f.expect(first, outbox.Cancelled)
	for key, cause := range map[string]string{second: "attempt has begun", "other": "no message"} {
		err := outbox.Cancel(t.Context(), f.pool, "a", key)
		require.ErrorIs(t, err, outbox.ErrNotCancellable)
		require.ErrorContains(t, err, cause)
	}
	_, err := outbox.Retry(t.Context(), f.pool, "a", first)
	require.NoError(t, err)
	f.drain(nil)
	f.expect(first, outbox.Sent, "")
}
