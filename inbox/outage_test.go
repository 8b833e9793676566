package inbox_test

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox"
	"dedupledger/integration/testbed"
)

func TestOutageOfACalledServiceMakesNoDeadLetter(t *testing.T) {
	t.Parallel()
	for _, keys := range []int{1, 4, 40} {
		t.Run(fmt.Sprint(keys, " keys"), func(t *testing.T) {
			t.Parallel()
			pool, s := setup(t), newStream(t)
			s.MaxBackoff, s.Patience = 2*time.Millisecond, time.Hour
			for i := range 40 {
				s.produce(strconv.Itoa(i%keys), strconv.Itoa(i), fmt.Sprintf("%02d", i))
			}
			var calls atomic.Int32
			s.consume(s.runner(pool, func(ctx context.Context, tx pgx.Tx, m *inbox.Message) error {
				if n := calls.Add(1); n > 10 && n <= 210 { // the outage begins while others are in their handlers
					return errHandler
				}
				return applyValue(ctx, tx, m)
			}), 40)
			require.Empty(t, bed.Records(t, s.DeadLetterTopic))
			require.Len(t, effects(t, pool), 40)
			if keys == 1 {
				require.IsIncreasing(t, effects(t, pool))
			}
		})
	}
}

func TestRecordThatFailsWhileOthersSucceedIsDeadLettered(t *testing.T) {
	t.Parallel()
	pool, s := setup(t), newStream(t)
	s.MaxBackoff, s.Patience = 2*time.Millisecond, time.Hour
	s.produce("a", "1", "fail")
	s.produce("a", "2", "behind")
	var calls atomic.Int32
	testbed.Background(t, s.runner(pool, func(ctx context.Context, tx pgx.Tx, m *inbox.Message) error {
		calls.Add(1)
		return applyValue(ctx, tx, m)
	}).Run)
	testbed.Until(t, "the attempts are used up", func() bool { return calls.Load() > 10 })
	require.Zero(t, s.committed())

	s.produce("b", "3", "other key")
	s.awaitCommitted(3)
	require.Equal(t, []string{"other key", "behind"}, effects(t, pool))
	require.Len(t, bed.Records(t, s.DeadLetterTopic), 1)
}

func TestLostConnectionsUseNoAttempts(t *testing.T) {
	t.Parallel()
	pool, s := setup(t), newStream(t)
	s.MaxAttempts, s.MaxBackoff, s.Patience = 1, 2*time.Millisecond, time.Nanosecond
	losses := map[string]int{"in the handler": 3, "at the commit": 3, "always": 1000}
	for _, id := range []string{"in the handler", "always", "at the commit"} {
		s.produce("k", id, id)
	}
	var mu sync.Mutex
	s.consume(s.runner(pool, func(ctx context.Context, tx pgx.Tx, m *inbox.Message) error {
		mu.Lock()
		defer mu.Unlock()
		if losses[m.ID]--; losses[m.ID] < 0 {
			return applyValue(ctx, tx, m)
		}
		if m.ID == "at the commit" {
			_, err := pool.Exec(ctx, "select pg_terminate_backend($1, 60000)", tx.Conn().PgConn().PID())
			return err
		}
		_, _ = tx.Exec(ctx, "select pg_terminate_backend(pg_backend_pid())")
		return errHandler
	}), 3)
	require.Equal(t, []string{"in the handler", "at the commit"}, effects(t, pool))
	letters := bed.Records(t, s.DeadLetterTopic)
	require.Len(t, letters, 1)
	require.Contains(t, letters[0].Headers, kgo.RecordHeader{Key: "dedup-inbox-code", Value: []byte("connection.lost")})
}

func TestTimeoutInAQueryIsNoLostConnection(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := inbox.New(setup(t)).Handle(ctx, "a", "1", func(ctx context.Context, tx pgx.Tx) error {
		defer time.AfterFunc(time.Millisecond, cancel).Stop()
		_, err := tx.Exec(ctx, "select pg_sleep(5)")
		return err
	})
	require.ErrorIs(t, err, context.Canceled)
	require.NotErrorIs(t, err, inbox.ErrUnavailable)
}
