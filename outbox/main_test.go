package outbox_test

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/hung"
	"dedupledger/outbox"
)

var (
	bed   testbed.Bed
	quiet = slog.New(slog.DiscardHandler)
)

func TestMain(m *testing.M) {
	// HTTPSender copies this transport, and a starved machine needs more than its 10 s for a handshake.
	http.DefaultTransport.(*http.Transport).TLSHandshakeTimeout = hung.Limit
	os.Exit(bed.Main(m))
}

// fixture is an outbox of one test.
type fixture struct {
	t    *testing.T
	pool *pgxpool.Pool
}

func setup(t *testing.T, agreements ...outbox.Agreement) fixture {
	t.Helper()
	f := fixture{t, bed.Pool(t, outbox.Migrate)}
	for _, a := range agreements {
		require.NoError(t, outbox.SetAgreement(t.Context(), f.pool, a))
	}
	return f
}

func (f fixture) try(m outbox.Message) (r outbox.PutResult, err error) {
	err = pgx.BeginFunc(f.t.Context(), f.pool, func(tx pgx.Tx) error {
		r, err = outbox.Put(f.t.Context(), tx, m)
		return err
	})
	return r, err
}

// put stores a message whose payload is its intention, and returns the key.
func (f fixture) put(partner, intention string) string {
	f.t.Helper()
	r, err := f.try(outbox.Message{Partner: partner, Intention: intention, Type: "ORD", Payload: []byte(intention)})
	require.NoError(f.t, err)
	return r.Key
}

// store puts a payload under a new intention and returns the key.
func (f fixture) store(partner, payload string) string {
	f.t.Helper()
	r, err := f.try(outbox.Message{Partner: partner, Intention: testbed.Name(), Payload: []byte(payload)})
	require.NoError(f.t, err)
	return r.Key
}

// statuses counts the messages by status.
func (f fixture) statuses() map[string]int {
	return testbed.Value[map[string]int](f.t, f.pool, "select jsonb_object_agg(status, n) from (select status, count(*) n from dedup_outbox group by 1) s")
}

// relay backs off for so long that only elapse makes a failed message due.
func (f fixture) relay(c outbox.RelayConfig, send outbox.SenderFunc) *outbox.Relay {
	f.t.Helper()
	return f.relayTo(c, send)
}

func (f fixture) relayTo(c outbox.RelayConfig, send outbox.Sender) *outbox.Relay {
	f.t.Helper()
	c.MinBackoff, c.Lease, c.PollInterval, c.Logger = time.Hour, cmp.Or(c.Lease, time.Hour), 20*time.Millisecond, cmp.Or(c.Logger, quiet)
	relay, err := outbox.NewRelay(f.pool, send, c)
	require.NoError(f.t, err)
	return relay
}

// drain answers every due message with answer, allowing three attempts each.
func (f fixture) drain(answer error) (sent []*outbox.Delivery) {
	f.t.Helper()
	require.NoError(f.t, f.relay(outbox.RelayConfig{Workers: 1, MaxAttempts: 3}, func(_ context.Context, d *outbox.Delivery) error {
		sent = append(sent, d)
		return answer
	}).Drain(f.t.Context()))
	return sent
}

// elapse moves all stored times into the past.
func (f fixture) elapse(days int) { f.pass(time.Duration(days) * 24 * time.Hour) }

func (f fixture) pass(d time.Duration) {
	f.t.Helper()
	testbed.Exec(f.t, f.pool, `update dedup_outbox set created_at = created_at - $1::interval, due_at = due_at - $1, finished_at = finished_at - $1`, d)
	testbed.Exec(f.t, f.pool, `update dedup_outbox_agreement set paused_until = paused_until - $1::interval, retry_after = retry_after - $1`, d)
}

func (f fixture) count() int {
	return testbed.Value[int](f.t, f.pool, "select count(*) from dedup_outbox")
}

// expect checks a message's status and the codes of its history.
func (f fixture) expect(key string, status outbox.Status, codes ...string) {
	f.t.Helper()
	rows, err := outbox.List(f.t.Context(), f.pool, outbox.Filter{Key: key})
	require.NoError(f.t, err)
	require.Len(f.t, rows, 1)
	var history []string
	for _, e := range rows[0].History {
		history = append(history, e.Code)
	}
	require.Equal(f.t, status, rows[0].Status)
	require.Equal(f.t, codes, history)
}

func (f fixture) ack(key, rejectCode string) outbox.AckResult {
	f.t.Helper()
	result, err := outbox.Ack(f.t.Context(), f.pool, outbox.Receipt{Partner: "a", Key: key, RejectCode: rejectCode})
	require.NoError(f.t, err)
	return result
}
