package outbox_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/testtopic"
	"dedupledger/outbox"
)

// putLarge stores payloads that PostgreSQL compresses well.
func (f fixture) putLarge(partner string, n, size int) {
	testbed.Exec(f.t, f.pool, `insert into dedup_outbox (partner, intention, key, envelope, headers, input_sha256, payload)
		select $1, n, n, 'none', '{}', '', p from generate_series(1, $2::int) n, (select repeat('x', $3::int)::bytea p) s`, partner, n, size)
}

func TestClaimsAreBoundedByBytes(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "small"})
	for i := range 7 {
		require.NoError(t, outbox.SetAgreement(t.Context(), f.pool, outbox.Agreement{Partner: fmt.Sprint(i)}))
		f.putLarge(fmt.Sprint(i), 2, 8<<20)
	}
	var started atomic.Int32
	testbed.Background(t, f.relay(outbox.RelayConfig{}, func(_ context.Context, d *outbox.Delivery) error {
		if len(d.Payload) == 8<<20 && len(bytes.Trim(d.Payload, "x")) == 0 {
			started.Add(1)
			<-t.Context().Done()
		}
		return nil
	}).Run)
	testbed.Until(t, "40 MiB are being sent", func() bool { return started.Load() >= 5 })
	testbed.UntilSQL(t, f.pool, "select status = 'sent' from dedup_outbox where key = $1", f.put("small", "1"))
	require.Equal(t, []int{5, 5}, testbed.Value[[]int](t, f.pool, "select array[count(*), count(distinct partner)] from dedup_outbox where leased"))
}

// slowLink stalls a connection once it has delivered a megabyte.
type slowLink struct {
	net.Conn
	read  int
	stall func()
}

func (c *slowLink) Read(p []byte) (int, error) {
	if c.read > 1<<20 {
		c.stall()
	}
	n, err := c.Conn.Read(p)
	c.read += n
	return n, err
}

func TestSlowDatabaseLinkHoldsUpOnlyLargeMessages(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "large"}, outbox.Agreement{Partner: "small"})
	f.putLarge("large", 3, 8<<20)
	var stalled atomic.Bool
	gate, open := context.WithCancel(t.Context())
	c := f.pool.Config()
	c.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return &slowLink{Conn: conn, stall: func() {
			stalled.Store(true)
			<-gate.Done()
		}}, err
	}
	slow, err := pgxpool.NewWithConfig(t.Context(), c)
	require.NoError(t, err)
	t.Cleanup(slow.Close)
	testbed.Background(t, fixture{t, slow}.relay(outbox.RelayConfig{}, accept).Run)
	testbed.Until(t, "the link stalls", stalled.Load)
	testbed.UntilSQL(t, f.pool, "select status = 'sent' from dedup_outbox where key = $1", f.put("small", "1"))
	open()
	testbed.UntilSQL(t, f.pool, "select bool_and(status = 'sent' and attempts = 1) from dedup_outbox")
}

func TestKafkaBatchesFitTheTopic(t *testing.T) {
	t.Parallel()
	for _, limit := range []string{"1048588", "250000"} {
		f, topic := setup(t, outbox.Agreement{Partner: "a"}), bed.Topic(t, map[string]*string{"max.message.bytes": &limit})
		var oversized string
		for i := range 30 {
			payload := make([]byte, 200_000)
			if i == 7 {
				payload = make([]byte, 2<<20)
			}
			_, _ = rand.Read(payload)
			if key := f.store("a", string(payload)); i == 7 {
				oversized = key
			}
		}
		client := bed.Kafka(t, kgo.ProducerBatchMaxBytes(33<<20))
		require.NoError(t, f.relayTo(outbox.RelayConfig{}, &outbox.KafkaSender{Client: client, Topic: topic}).Drain(t.Context()))
		require.Equal(t, map[string]int{"sent": 29, "pending": 1}, f.statuses(), limit)
		f.expect(oversized, outbox.Pending, "kafka.message_too_large")
		require.Len(t, bed.Records(t, topic), 29)
	}
}

func TestRelayFollowsARecreatedTopic(t *testing.T) {
	t.Parallel()
	f, topic, admin := setup(t, outbox.Agreement{Partner: "a"}), bed.Topic(t, nil), kadm.NewClient(bed.Kafka(t))
	relay := f.relayTo(outbox.RelayConfig{}, &outbox.KafkaSender{Client: bed.Kafka(t), Topic: topic})
	f.put("a", "before")
	require.NoError(t, relay.Drain(t.Context()))

	_, err := admin.DeleteTopic(t.Context(), topic)
	require.NoError(t, err)
	testbed.Until(t, "the topic is recreated", func() bool {
		_, err := testtopic.Create(t.Context(), admin, 1, 1, nil, topic)
		return err == nil
	})
	f.putMany("a", 40)
	testbed.Until(t, "all are sent", func() bool {
		f.elapse(1)
		require.NoError(t, relay.Drain(t.Context()))
		return f.statuses()["sent"] == 41
	})
	keys := map[string]bool{}
	for _, r := range bed.Records(t, topic) {
		keys[string(r.Headers[0].Value)] = true
	}
	require.Len(t, keys, 40)
}
