package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/dev/testtopic"
)

// seeded is a source of randomness whose seed is printed, so that what went
// wrong once can be tried again.
func seeded(t *testing.T) *rand.Rand {
	t.Helper()
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	return rand.New(rand.NewPCG(seed, 0))
}

// traffic is what a hub sees: n messages of a few flows, a fifth of them
// resends, some of those changed, and a broken one now and then. Keys carry the
// name, so that two calls share none.
func traffic(rng *rand.Rand, name string, n int) (messages []message) {
	for i := range n {
		scope := fmt.Sprintf("t%d:edifact", rng.IntN(6))
		which, quantity := i, 5
		switch draw := rng.IntN(100); {
		case draw < 16 && i > 0:
			which = rng.IntN(i)
		case draw < 20 && i > 0:
			which, quantity = rng.IntN(i), 6
		case draw < 21:
			messages = append(messages, cutOrder(scope, fmt.Sprintf("%sx%d", name, i)))
			continue
		}
		// A key belongs to the flow it was first sent in, most of the time.
		if rng.IntN(10) > 0 {
			scope = fmt.Sprintf("t%d:edifact", which%6)
		}
		messages = append(messages, order(scope, fmt.Sprintf("%s%d", name, which), quantity))
	}
	return messages
}

// markers are a message for every partition, so that its owner has something to
// commit.
func (b *bundle) markers(name string) (messages []message) {
	for p := range b.partitions {
		m := keyed("mark:er", fmt.Sprintf("%s-%d", name, p), []byte(name))
		m.Partition = int32(p)
		messages = append(messages, m)
	}
	return messages
}

// createTopic makes a topic with settings of its own before `topics ensure`,
// which changes none that is there.
func (b *bundle) createTopic(t *testing.T, name string, settings map[string]string) {
	t.Helper()
	configs := map[string]*string{}
	for k, v := range settings {
		configs[k] = new(v)
	}
	_, err := testtopic.Create(t.Context(), b.admin, int32(b.partitions), 1, configs, name)
	require.NoError(t, err)
}

// until asks until it is true; what is for the message.
func until(t *testing.T, what string, is func(context.Context) (bool, error)) {
	t.Helper()
	ctx, cancel := context.WithTimeoutCause(t.Context(), hung.Limit, errors.New("waited too long: "+what))
	defer cancel()
	var last error
	err := rig.Await(ctx, askEvery, func() (yes bool, _ error) {
		yes, last = is(ctx)
		return yes && last == nil, nil
	})
	require.NoError(t, errors.Join(err, last))
}

// awaitSQL waits until a query answers true.
func (b *bundle) awaitSQL(t *testing.T, q string, args ...any) {
	t.Helper()
	pool, err := pgxpool.New(t.Context(), b.db.AdminURL) // a connection costs more than a query
	require.NoError(t, err)
	defer pool.Close()
	until(t, q, func(ctx context.Context) (yes bool, err error) {
		err = pool.QueryRow(ctx, q, append([]any{pgx.QueryExecModeDescribeExec}, args...)...).Scan(&yes)
		return yes, err
	})
}

// ask answers a query of one row.
func ask[T any](t *testing.T, b *bundle, q string, args ...any) (answer T) {
	t.Helper()
	require.NoError(t, b.query(t.Context(), q, func(r pgx.Rows) error { return r.Scan(&answer) }, args...))
	return answer
}

// asOwner runs SQL as the schema's owner.
func (b *bundle) asOwner(t *testing.T, sql string, args ...any) {
	t.Helper()
	c, err := pgx.Connect(t.Context(), b.db.OwnerURL)
	require.NoError(t, err)
	defer c.Close(context.WithoutCancel(t.Context()))
	_, err = c.Exec(t.Context(), sql, args...)
	require.NoError(t, err)
}

// statuses counts the outputs by status.
func (b *bundle) statuses(t *testing.T) map[string]int {
	t.Helper()
	o, err := b.observe(t.Context())
	require.NoError(t, err)
	n := map[string]int{}
	for _, out := range o.Outputs {
		n[out.Status()]++
	}
	return n
}

// outputOf is the output of the nth record sent.
func (b *bundle) outputOf(t *testing.T, n int) *output {
	t.Helper()
	o, err := b.observe(t.Context())
	require.NoError(t, err)
	at := b.books()[n].Place
	for _, out := range o.Outputs {
		if out.Origin == at {
			return out
		}
	}
	require.FailNow(t, "no output", "of %s", at)
	return nil
}

// awaitLog waits until the filter has logged a text.
func (f *filter) awaitLog(t *testing.T, text string) {
	t.Helper()
	until(t, "log: "+text, func(context.Context) (bool, error) {
		log, err := os.ReadFile(f.log)
		return bytes.Contains(log, []byte(text)), err
	})
}

// awaitReason waits until /readyz is red and its body holds the text. A process that has not read
// the ledger's secret admits nobody, and refers to its log.
func (f *filter) awaitReason(t *testing.T, text string) {
	t.Helper()
	last := ""
	f.await(t, func() string { return fmt.Sprintf("/readyz does not say %q: %s", text, last) }, func() bool {
		code, body, err := f.get(t.Context(), "/readyz")
		last = fmt.Sprintf("%d %s", code, strings.TrimSpace(body))
		if strings.Contains(body, "are in the log") {
			body += f.text(t)
		}
		return err == nil && code == 503 && strings.Contains(body, text)
	})
	t.Log(last)
}

// ends waits until the filter has ended by itself.
func (f *filter) ends(t *testing.T) (code int, log string) {
	t.Helper()
	select {
	case <-f.child.Done():
	case <-time.After(hung.Limit):
		require.FailNow(t, "the filter did not end")
	}
	return f.child.ExitCode(), f.text(t)
}

func withHeader(m message, key string, value []byte) message {
	m.Headers = append(m.Headers, kgo.RecordHeader{Key: key, Value: value})
	return m
}

// awaitPartitions waits until the filter consumes so many raw partitions.
func (f *filter) awaitPartitions(t *testing.T, n int) {
	t.Helper()
	last := ""
	f.await(t, func() string { return fmt.Sprintf("not %d partitions: %s", n, last) }, func() bool {
		_, body, err := f.get(t.Context(), "/readyz")
		last = body
		var r struct{ Running []string }
		return err == nil && json.Unmarshal([]byte(body), &r) == nil && len(r.Running) == n
	})
}

// judgeUnordered is check, once everything has its output, where outputs go by key, not by partition: the
// order of a raw partition is then kept per key only.
func (b *bundle) judgeUnordered(t *testing.T) {
	t.Helper()
	o, err := b.observe(t.Context())
	require.NoError(t, err)
	require.Empty(t, slices.Concat(invariants.LawOne(o), invariants.LawTwo(o), invariants.NothingLost(o), invariants.Verdicts(o), invariants.Repeats(o), invariants.Untouched(o), invariants.OurHeaders(o), invariants.HoursClose(o)))
}

// text is the whole log.
func (f *filter) text(t *testing.T) string {
	t.Helper()
	log, err := os.ReadFile(f.log)
	require.NoError(t, err)
	return string(log)
}

// bundleOnPair is a bundle on a PostgreSQL of its own with a standby that commits
// do not wait for yet.
func bundleOnPair(t *testing.T, s setup) (b *bundle, primary, standby *devservices.Postgres) {
	t.Helper()
	primary, err := shared.services.StartReplicable(t.Context(), "shared_buffers=32MB")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, primary.Close()) })
	s.Postgres = primary
	b = newBundle(t, s)
	standby, err = shared.services.StartStandby(t.Context(), primary, "one", "shared_buffers=32MB")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, standby.Close()) })
	return b, primary, standby
}
