package ends

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"dedupledger/inbox"
	"dedupledger/outbox"
)

// roleVariable turns the test binary into a sender or receiver.
const roleVariable = "DEDUP_TEST_ROLE"

// Deliberate faults that the kill test must detect.
const (
	keyAtSendTime          = "key made at send time"
	markOutsideTransaction = "mark outside the transaction"
)

// partners are also the scopes.
var partners = []string{"a:edifact", "b:edifact", "c:edifact", "d:edifact"}

type role struct {
	Name, Fault      string
	Intentions       int
	Database, Dir    string
	Brokers          []string
	Raw, Clean, Dead string
}

func order(intention int, key string) []byte {
	return fmt.Appendf(nil, "UNB+UNOC:3+A+B+261102:0930+%s'UNH+1+ORDERS:D:96A:UN'BGM+220+%d'UNT+3+1'UNZ+1+%[1]s'", key, intention)
}

func intentionOf(payload []byte) (n int) {
	_, rest, _ := strings.Cut(string(payload), "BGM+220+")
	_, _ = fmt.Sscan(rest, &n)
	return n
}

func play(spec string) error {
	var r role
	if err := json.Unmarshal([]byte(spec), &r); err != nil {
		return err
	}
	ctx := context.Background()
	pool, err := pgxpool.New(ctx, r.Database)
	if err != nil {
		return err
	}
	if r.Name == "receiver" {
		return r.receive(ctx, pool)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return r.put(ctx, pool) })
	group.Go(func() error { return r.relay(ctx, pool) })
	return group.Wait()
}

// crashOnce kills the process at its worst moment, which random kills may miss.
func (r *role) crashOnce(intention int) {
	if intention >= r.Intentions/3 && os.Mkdir(filepath.Join(r.Dir, r.Name), 0o700) == nil {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	}
}

// put repeats the last intentions after a restart. It stays close to the receiver, so that
// all three processes have work until the end.
func (r *role) put(ctx context.Context, pool *pgxpool.Pool) error {
	var next, received int
	if err := pool.QueryRow(ctx, "select greatest(1, count(*) - 10) from dedup_outbox").Scan(&next); err != nil {
		return err
	}
	for tick := time.Tick(20 * time.Millisecond); next <= r.Intentions; <-tick {
		if err := pool.QueryRow(ctx, "select count(*) from dedup_inbox").Scan(&received); err != nil {
			return err
		}
		for ; next <= min(r.Intentions, received+50+r.Intentions/20); next++ {
			if err := pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
				_, err := outbox.Put(ctx, tx, outbox.Message{Partner: partners[next%len(partners)], Intention: strconv.Itoa(next), Payload: order(next, "")})
				return err
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *role) relay(ctx context.Context, pool *pgxpool.Pool) error {
	cl, err := kgo.NewClient(kgo.SeedBrokers(r.Brokers...), kgo.ProducerLinger(0))
	if err != nil {
		return err
	}
	kafka := outbox.KafkaSender{Client: cl, Topic: r.Raw}
	relay, err := outbox.NewRelay(pool, outbox.SenderFunc(func(ctx context.Context, d *outbox.Delivery) error {
		if r.Fault == keyAtSendTime {
			d.Payload = order(intentionOf(d.Payload), fmt.Sprintf("%dX%d", d.ID, d.Attempt))
		}
		err := kafka.Send(ctx, d)
		if err == nil {
			r.crashOnce(intentionOf(d.Payload))
		}
		return err
	}), outbox.RelayConfig{Lease: 2 * time.Second, MaxAttempts: 1000, MaxBackoff: time.Second, PollInterval: 20 * time.Millisecond})
	if err != nil {
		return err
	}
	return relay.Run(ctx)
}

func (r *role) receive(ctx context.Context, pool *pgxpool.Pool) error {
	runner, err := inbox.New(pool).NewRunner(inbox.RunnerConfig{
		Consumer: r.Clean, Topics: []string{r.Clean}, DeadLetterTopic: r.Dead,
		Kafka: []kgo.Opt{kgo.SeedBrokers(r.Brokers...), kgo.InstanceID("receiver"), kgo.FetchMaxWait(100 * time.Millisecond)},
	}, func(ctx context.Context, tx pgx.Tx, m *inbox.Message) error {
		if r.Fault == markOutsideTransaction && intentionOf(m.Value) > 0 { // spares the end markers
			if _, err := tx.Exec(ctx, "commit and chain"); err != nil {
				return err
			}
		}
		_, err := tx.Exec(ctx, "insert into effect values ($1)", intentionOf(m.Value))
		r.crashOnce(intentionOf(m.Value))
		return err
	})
	if err != nil {
		return err
	}
	return runner.Run(ctx)
}
