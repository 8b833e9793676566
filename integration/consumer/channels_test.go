package consumer

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/program"
	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/rig"
)

const withPreset = "DEDUP_PRESET=hub"

var channels = []string{"hub:as2", "hub:as4", "hub:oftp2", "hub:sftp", "hub:peppol", "hub:rest"}

// channelHub has the rules that init of release 0.5.0 wrote, and one partition, which keeps the order across channels.
type channelHub struct {
	hub
	owner, config string
	sent          int
}

func newChannelHub(t *testing.T, path string) *channelHub {
	t.Helper()
	id, ctx := rig.ID(testbed.Name()), context.WithoutCancel(t.Context())
	db, err := bed.CreateDatabase(ctx, string(id))
	require.NoError(t, err)
	h := &channelHub{id: id, documents: id.Raw("edi"), database: db.AppURL, owner: db.OwnerURL, config: filepath.Join(t.TempDir(), "dedup.yaml")}
	h.rows = string(id) + ".edi" // it has no topic of rows
	admin := kadm.NewClient(bed.Kafka(t))
	t.Cleanup(func() {
		_, err := admin.DeleteTopics(ctx, append(slices.Compact(h.outputs()), h.documents)...)
		require.NoError(t, errors.Join(err, db.Drop(ctx)))
	})
	require.NoError(t, h.with(path).Install(t.Context(), rig.Config{
		ID: id, Brokers: bed.KafkaBrokers, Postgres: db.AppURL, Partitions: 1,
		Settings: rig.Settings{"processor.sessions": "1", "processor.batch_records": "20", "processor.slot": "auto"},
		Flows: `- {match: "*:peppol*", aliases: [sbdh, document]}
			- {match: "*:*", aliases: [document], invoice_date: year}`,
	}, db.OwnerURL, h.documents))
	return h
}

func (h *channelHub) with(path string, env ...string) rig.Program {
	return rig.Program{Path: path, Config: h.config, Env: env}
}

// pass produces records, and returns all of clean once they are decided.
func (h *channelHub) pass(t *testing.T, records ...*kgo.Record) []*kgo.Record {
	t.Helper()
	for _, r := range records {
		r.Topic = h.documents
	}
	require.NoError(t, bed.Kafka(t).ProduceSync(t.Context(), records...).FirstErr())
	h.sent += len(records)
	outputs := h.await(t, h.sent)
	require.Empty(t, outputs[h.id.DeadLetter()])
	return outputs[h.id.Clean("edi")]
}

func (h *channelHub) exec(t *testing.T, sql string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), h.owner)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	_, err = conn.Exec(t.Context(), sql)
	require.NoError(t, err)
}

// habit is how a partner sends its copies. Each tells one fault from the others.
type habit struct {
	name                      string
	anyChannel, resets, waits bool
}

// drawCopies draws each copy's channel, envelope and delay. It also returns the copies that come 75 days later.
func drawCopies(seed uint64) (stories []story, late []*kgo.Record) {
	p := &partner{random: rand.New(rand.NewPCG(seed, 5)), control: int(seed%100_000)*10_000 + 100}
	for _, h := range []habit{{name: "channel", anyChannel: true}, {name: "counter", resets: true}, {name: "reminder", waits: true}, {"all", true, true, true}} {
		for i, write := range []writer{payment, payment, claims, purchaseOrders, ordersAndChanges} {
			s := story{kind: h.name, id: fmt.Sprintf("%s-%d-%d", h.name, seed, i)}
			for version := range 1 + i/3*p.random.IntN(3) { // only orders change
				for n := range 2 + p.random.IntN(2) {
					r := p.drawCopy(h, func(e envelope) []byte { return write(s.id, purpose(min(version, 1)), 20+version, e) })
					s.records, s.routine = append(s.records, sent{r, fmt.Sprintf("%s %d", r.Key, 20+version), n > 0}), append(s.routine, r)
					if h.waits && i < 2 && n > 0 && p.random.IntN(3) > 0 {
						late = append(late, r)
					}
				}
			}
			stories = append(stories, s)
		}
	}
	return stories, late
}

func (p *partner) drawCopy(h habit, write func(envelope) []byte) *kgo.Record {
	e, channel := envelope{control: p.nextControl(), minute: p.nextMinute()}, channels[0]
	if h.anyChannel {
		channel = channels[p.random.IntN(len(channels))]
	}
	if h.resets {
		e.control = 1 + p.random.IntN(3)
	}
	return &kgo.Record{Key: []byte(channel), Value: write(e)}
}

// copiesGoneWrong returns the differences by kind.
func copiesGoneWrong(t *testing.T, path string, env ...string) map[string][]string {
	t.Helper()
	h := newChannelHub(t, path)
	runFilter(t, h.with(path, env...))
	var stories []story
	var late []*kgo.Record
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		s, l := drawCopies(seed)
		stories, late = append(stories, s...), append(late, l...)
	}
	h.pass(t, slices.DeleteFunc(interleave(rand.New(rand.NewPCG(*firstSeed, 3)), h.documents, stories), func(r *kgo.Record) bool { return slices.Contains(late, r) })...)
	h.exec(t, `update dedup_ledger set expires_at = greatest(expires_at - interval '75 days', first_seen_at + interval '1 microsecond')`)
	found := map[string][]string{}
	for _, d := range judge(stories, book, h.pass(t, late...), h.openItems(t)) {
		found[d.kind] = append(found[d.kind], d.text)
	}
	return found
}

func TestUnderThePresetNeitherChannelNorEnvelopeNorDelayMatters(t *testing.T) {
	t.Parallel()
	path, err := program.Path()
	require.NoError(t, err)
	require.Empty(t, copiesGoneWrong(t, path, withPreset))
}
