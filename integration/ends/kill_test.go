package ends

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox"
	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/rig"
	"dedupledger/outbox"
)

var seed = flag.Uint64("seed", 1, "seed of the kill schedule")

// damage counts intentions without an effect, surplus effects, and attempts whose bytes
// differ from the first.
type damage struct{ lost, doubled, changed int }

func TestKillsLeaveOneEffectPerIntention(t *testing.T) {
	t.Parallel()
	require.Zero(t, campaign(t, 300, 2, ""))
}

// victim is a process that is killed and restarted.
type victim struct {
	start  func() *rig.Process
	child  *rig.Process
	killAt []int // numbers of received messages, ascending
}

func (v *victim) supervise(t *testing.T, received int) {
	t.Helper()
	if len(v.killAt) > 0 && received >= v.killAt[0] {
		v.killAt = v.killAt[1:]
		require.NoError(t, v.child.Kill())
	}
	select {
	case <-v.child.Done():
		require.NotContains(t, []int{0, 1, 2}, v.child.ExitCode(), "the process ended by itself")
		v.child = v.start()
	default:
	}
}

// startVictims starts sender, filter and receiver, and schedules their kills.
func startVictims(t *testing.T, h hub, r role, kills int) []*victim {
	t.Helper()
	as := func(name string) *rig.Process {
		r.Name = name
		spec, err := json.Marshal(r)
		require.NoError(t, err)
		self, err := os.Executable()
		require.NoError(t, err)
		return start(t, []string{roleVariable + "=" + string(spec)}, self)
	}
	victims := []*victim{
		{start: func() *rig.Process { return as("sender") }},
		{start: func() *rig.Process { return start(t, h.env, binary(t), "run") }},
		{start: func() *rig.Process { return as("receiver") }},
	}
	rng := rand.New(rand.NewPCG(*seed, 0))
	for _, v := range victims {
		for i := range kills {
			v.killAt = append(v.killAt, 1+int((float64(i)+rng.Float64())/float64(kills)*0.8*float64(r.Intentions)))
		}
		v.child = v.start()
	}
	return victims
}

// campaign sends the intentions through the filter, killing each process at random.
func campaign(t *testing.T, intentions, kills int, fault string) damage {
	t.Helper()
	h, pool := newHub(t), bed.Pool(t, outbox.Migrate, inbox.Migrate)
	testbed.Exec(t, pool, "create table effect (intention int)")
	for _, partner := range partners {
		require.NoError(t, outbox.SetAgreement(t.Context(), pool, outbox.Agreement{Partner: partner, Envelope: outbox.EDIFACT}))
	}
	victims := startVictims(t, h, role{
		Fault: fault, Intentions: intentions, Database: pool.Config().ConnString(), Dir: t.TempDir(),
		Brokers: bed.KafkaBrokers, Raw: h.raw, Clean: h.clean, Dead: bed.Topic(t, nil),
	}, kills)
	await := func(count string, n int) {
		testbed.Until(t, fmt.Sprint(count, " reaches ", n), func() bool {
			received := testbed.Value[int](t, pool, "select count(*) from dedup_inbox")
			for _, v := range victims {
				v.supervise(t, received)
			}
			return testbed.Value[int](t, pool, count) >= n
		})
	}
	for step := 1; step <= 20; step++ { // each step has its own time limit
		await("select count(*) from dedup_outbox where status = 'sent'", intentions*step/20)
	}
	// Once a last record of each scope has its effect, all earlier ones have been handled.
	for _, partner := range partners {
		require.NoError(t, bed.Kafka(t).ProduceSync(t.Context(), &kgo.Record{Topic: h.raw, Key: []byte(partner), Value: order(-1, "END")}).FirstErr())
	}
	await("select count(*) from effect where intention = -1", len(partners))
	return assess(t, pool, bed.Records(t, h.raw), intentions)
}

func assess(t *testing.T, pool *pgxpool.Pool, raw []*kgo.Record, intentions int) (d damage) {
	t.Helper()
	first := map[int][]byte{}
	for _, r := range raw {
		if n := intentionOf(r.Value); first[n] == nil {
			first[n] = r.Value
		} else if !bytes.Equal(first[n], r.Value) {
			d.changed++
		}
	}
	attempts := len(raw) - len(partners)
	require.Greater(t, attempts, intentions, "nothing was resent")
	effects := testbed.Value[int](t, pool, "select count(*) from effect where intention > 0")
	distinct := testbed.Value[int](t, pool, "select count(distinct intention) from effect where intention > 0")
	d.lost, d.doubled = intentions-distinct, effects-distinct
	t.Logf("%d intentions, %d raw records, %d effects: %+v", intentions, attempts, effects, d)
	return d
}
