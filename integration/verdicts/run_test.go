package verdicts

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/core/changes"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/try"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// store is PostgreSQL or the reference ledger.
type store interface {
	Register(ctx context.Context, c *ledger.Chunk) (*ledger.Answer, error)
	OpenPosition(ctx context.Context, key ledger.PositionKey, claim ledger.FencingToken, start ledger.Position, out ledger.Outputs) (bool, error)
}

// run is one pass of a case. Its own tenant and topic ID give it an empty ledger.
type run struct {
	t       *testing.T
	sends   []send
	hub     bool
	store   store
	topic   ledger.TopicID
	token   ledger.FencingToken
	flows   map[string]flow // by their settings
	regs    []ledger.Registration
	results []ledger.Result

	released   map[int][]string // the results of the releases after a record
	releasedAs map[int]uuid.UUID
	ids        map[uuid.UUID]int // the records by their dedup-id
}

type flow struct {
	*decode.Evaluator
	set *rules.Set
}

func newRun(t *testing.T, c *verdictCase, s store) *run {
	t.Helper()
	r := &run{
		t: t, sends: c.sends, hub: c.hub, store: s, topic: ledger.TopicID(uuid.New()), token: ledger.NewFencingToken(),
		flows: map[string]flow{}, results: make([]ledger.Result, len(c.sends)), released: map[int][]string{}, ids: map[uuid.UUID]int{},
		releasedAs: map[int]uuid.UUID{},
	}
	streams := changes.Topic{}
	for i, s := range c.sends {
		reg, err := r.flowOf(i).Topic(rawTopic).Registration(t.Context(), s.record, r.raw(int64(i)).Origin())
		require.NoError(t, err)
		streams.Add(s.record, &reg, r.isRepeat, func(rec *kgo.Record) []byte { return rec.Value })
		reg.RecordTime = topics.RecordTime(s.record)
		r.regs, r.ids[reg.Origin.ID()] = append(r.regs, reg), i
	}
	for _, a := range r.advances(0, len(r.regs)) {
		_, err := s.OpenPosition(t.Context(), ledger.PositionKey{Partition: a.Partition, Topic: r.topic.String(), Group: "dedup"}, r.token, ledger.Position{}, nil)
		require.NoError(t, err)
	}
	return r
}

// isRepeat reports whether the first record with the same key has other bytes.
func (r *run) isRepeat(reg *ledger.Registration) bool {
	first := slices.IndexFunc(r.regs, func(earlier ledger.Registration) bool { return slices.Contains(earlier.Keys, reg.Keys[0]) })
	return first >= 0 && r.regs[first].PayloadSHA256 != reg.PayloadSHA256
}

// compiled has the rules of each setting, which all runs share.
var compiled sync.Map

// flowOf returns the rules under which the ith record is sent.
func (r *run) flowOf(i int) flow {
	s := &r.sends[i]
	if f, known := r.flows[s.channel+s.flow]; known {
		return f
	}
	cfg, set := r.compile(s.flow)
	cfg.Topics.Scopes = map[string]string{rawTopic: r.topic.String() + ":" + s.channel}
	router, err := cfg.Router()
	require.NoError(r.t, err)
	r.flows[s.channel+s.flow] = flow{&decode.Evaluator{Router: router, Keyer: rules.NewKeyer(set), MaxRecord: cfg.Topics.MaxRecordBytes}, set}
	return r.flows[s.channel+s.flow]
}

func (r *run) compile(flow string) (config.Config, *rules.Set) {
	type loaded struct {
		cfg *config.Config
		set *rules.Set
	}
	settings := fmt.Sprintf("topics: {scopes: {%s: 'any:in'}}\nflows: [{match: '*:*', %s}]", rawTopic, flow)
	if r.hub {
		settings += "\npreset: hub\nseparate_flows: ['*:separate']"
	}
	if l, known := compiled.Load(settings); known {
		return *l.(loaded).cfg, l.(loaded).set
	}
	path := filepath.Join(r.t.TempDir(), "dedup.yaml")
	require.NoError(r.t, os.WriteFile(path, []byte(settings), 0o600))
	cfg, _, err := config.Load(path, nil, "topics.scopes")
	require.NoError(r.t, err)
	set, err := cfg.Rules()
	require.NoError(r.t, err)
	compiled.Store(settings, loaded{cfg, set})
	return *cfg, set
}

// chooseKeys makes the filter's look-ups for a chunk. A change stream's keys depend on its earlier records instead.
func (r *run) chooseKeys(from, to int) {
	previous, _ := r.store.(ledger.PayloadFinder)
	for i := from; i < to; i++ {
		if reg := &r.regs[i]; len(reg.Keys) > 0 && !changes.Concerns(reg) || reg.Document.Feed != "" {
			var err error
			*reg, err = r.flowOf(i).Choose(r.t.Context(), previous, r.sends[i].record, reg.Origin)
			require.NoError(r.t, err)
		}
	}
}

func (r *run) raw(offset int64) *records.Record {
	return &records.Record{Record: r.sends[offset].record, TopicID: r.topic, Kind: topics.KindRaw}
}

// advances moves each partition past its records in [from, to), the last record's first.
func (r *run) advances(from, to int) (all []ledger.Advance) {
	moved := map[int32]bool{}
	for i := to - 1; i >= from; i-- {
		if o := r.regs[i].Origin; !moved[o.Partition] {
			moved[o.Partition] = true
			all = append(all, ledger.Advance{Partition: ledger.Partition{Topic: r.topic, Partition: o.Partition}, Token: r.token, NewD: o.Next()})
		}
	}
	return all
}

// register sends the records from an index on, in chunks of a size. A second call redelivers them.
func (r *run) register(from, size int) *run {
	for from < len(r.regs) {
		to := r.untilRelease(from, min(from+size, len(r.regs)))
		r.chooseKeys(from, to)
		answer, err := r.store.Register(r.t.Context(), &ledger.Chunk{Ingress: ledger.IngressKafka, Advances: r.advances(from, to), Registrations: r.regs[from:to]})
		require.NoError(r.t, err)
		copy(r.results[from:], answer.Results)
		r.releaseAfter(to - 1)
		from = to
	}
	return r
}

// untilRelease ends a range of records before its first release.
func (r *run) untilRelease(from, to int) int {
	for from < to-1 && len(r.sends[from].releases) == 0 {
		from++
	}
	return from + 1
}

// recoverFrom restores the first n records from the outputs that another run gave them.
func (r *run) recoverFrom(lost *run, n int) *run {
	for from := 0; from < n; {
		to := r.untilRelease(from, n)
		r.learn(lost, from, to)
		r.releaseAfter(to - 1)
		from = to
	}
	return r
}

func (r *run) learn(lost *run, from, to int) {
	outputs := map[int32][]ledger.RecoveredOutput{}
	for i := from; i < to; i++ {
		r.results[i] = lost.results[i]
		r.takeAnsweredKey(i, &lost.regs[i])
		if e := &r.results[i].Entry; e.Origin.Client == ledger.ReleaseClient { // this run's release has made that row
			const made = `select first_seen_at from dedup_ledger where scope = $1 and key = $2 and origin_client = 'release'`
			require.NoError(r.t, pool.QueryRow(r.t.Context(), made, r.regs[i].Keys[0].Scope, e.Key).Scan(&e.FirstSeenAt))
			if e.FactID != uuid.Nil {
				r.ids[e.FactID] = lost.ids[e.FactID]
			}
		}
		if id := r.results[i].Entry.RepeatedID; id != uuid.Nil {
			r.ids[id] = lost.ids[id]
		}
		r.results[i].Entry.Origin.Topic = r.topic
		outputs[r.regs[i].Origin.Partition] = append(outputs[r.regs[i].Origin.Partition], r.output(i))
	}
	for _, a := range r.advances(from, to) {
		_, _, err := postgres.Recover(r.t.Context(), &ledger.RecoveryBatch{Partition: a.Partition, Token: r.token, To: a.NewD, Recovered: outputs[a.Partition.Partition]})
		require.NoError(r.t, err)
	}
}

// takeAnsweredKey gives the ith record the key and reason that its output had in another run.
func (r *run) takeAnsweredKey(i int, was *ledger.Registration) {
	reg := &r.regs[i]
	if was.Document.Kind != docalias.CopyFile && !was.IsHeldEmptyFile() {
		return
	}

	reg.Reason = was.Reason
	reg.HashMode, reg.CanonicalSHA256 = was.HashMode, was.CanonicalSHA256
	reg.Document.Kind = was.Document.Kind
	reg.Keys = slices.Clone(was.Keys)
	for n := range reg.Keys {
		reg.Keys[n].Scope = strings.Replace(reg.Keys[n].Scope, ledger.Tenant(was.TenantFlow), r.topic.String(), 1)
	}
}

// output is what recovery reads from the output of the ith record.
func (r *run) output(i int) ledger.RecoveredOutput {
	reg, res := &r.regs[i], &r.results[i]
	o := ledger.RecoveredOutput{
		Origin: reg.Origin, TenantFlow: reg.TenantFlow, Bytes: reg.Bytes, PayloadSHA256: reg.PayloadSHA256, Matched: res.Matched, DuplicateNumber: res.DuplicateNumber,
		FirstSeenAt: res.Entry.FirstSeenAt, ExpiresAt: res.Entry.ExpiresAt, WindowEnd: res.Entry.WindowEnd, Timestamp: reg.RecordTime, RecordTime: reg.RecordTime,
	}
	o.Verdict, o.Reason = r.flowOf(i).Decide(reg, res)
	o.Observed = reg.Observe && o.Verdict != ledger.New && !ledger.IsCorrection(o.Verdict, o.Reason)
	o.Document.Sender, o.Document.Feed = reg.Document.Sender, reg.Document.Feed
	if o.Document.Envelope = reg.Document.Envelope; o.Verdict != ledger.Seen {
		o.HashMode, o.CanonicalSHA256, o.Document = reg.HashMode, reg.CanonicalSHA256, reg.Document
	}
	for n, k := range reg.Keys {
		if n == 0 {
			o.Key = k
			o.Key.Scope = r.heldIn(i)
		} else {
			o.Aliases = append(o.Aliases, k.Key)
		}
	}
	return o
}

// heldIn returns the ledger scope that the output of the ith record names. Its result may be another run's.
func (r *run) heldIn(i int) string {
	_, namespace, _ := strings.Cut(cmp.Or(r.results[i].Entry.Scope, r.regs[i].Keys[0].Scope), ":")
	return r.topic.String() + ":" + namespace
}

func result(v ledger.Verdict, reason string) string {
	return strings.TrimSpace(v.String() + " " + reason)
}

func (r *run) verdicts() (all []string) {
	for i := range r.regs {
		all = append(all, result(r.flowOf(i).Decide(&r.regs[i], &r.results[i])))
	}
	return all
}

// withItems returns the verdicts, marked where PostgreSQL has opened a review item, and with the
// releases. It names a first version where the case does.
func (r *run) withItems() []string {
	const items = `select array(select origin_offset from dedup_sighting
		where origin_topic = $1 and state is not null and delivered_as is distinct from 'observed')`
	var offsets []int64
	require.NoError(r.t, pool.QueryRow(r.t.Context(), items, r.topic.String()).Scan(&offsets))
	all := r.verdicts()
	for _, offset := range offsets {
		all[offset] += opensReview
	}
	for i, s := range r.sends {
		if r.results[i].Drift == ledger.ReasonCorrection && strings.Contains(s.want, namesFirst) {
			all[i] += r.versionOf(r.results[i].Entry.FirstID())
		}
		for n, x := range s.releases {
			all[i] += x.line(r.released[i][n])
		}
	}
	return all
}

func (r *run) explained() (all []string) {
	for i, s := range r.sends {
		f := r.flowOf(i)
		in := explain.Inspector{Ledger: postgres, Previous: postgres, Records: rawLog{run: r}, Evaluator: f, Rules: rules.NewKeyer(f.set), Flows: explain.Flows{Set: f.set}}
		report, err := in.Inspect(r.t.Context(), everyone{}, ledger.RecordAddress{Topic: rawTopic, Partition: s.record.Partition, Offset: s.record.Offset}, ledger.Span{})
		require.NoError(r.t, err)
		today, recorded := result(report.Today.Verdict, report.Today.Reason), result(report.Verdict())
		// A tombstone is only counted, and a row has no reason.
		if report.Differs() || s.record.Value != nil && report.Row == nil && recorded != today {
			today += ", but recorded as " + recorded
		}
		all = append(all, today)
	}
	return all
}

func (r *run) tried() (all []string) {
	var batch []*kgo.Record
	for _, s := range r.sends {
		batch = append(batch, s.record)
	}
	_, err := try.Records(r.t.Context(), &try.Options{Topic: rawTopic, Rules: try.Rules{
		NewDecoder: func() try.Decoder { return flowDecoder{r} },
		Decide: func(reg *ledger.Registration, res *ledger.Result) (ledger.Verdict, string) {
			v, reason := r.flowOf(len(all)).Decide(reg, res)
			all = append(all, result(v, reason))
			return v, reason
		},
	}}, batch)
	require.NoError(r.t, err)
	return all
}

// rawLog gives explain the case's records.
type rawLog struct {
	explain.Records
	run *run
}

func (l rawLog) Read(_ context.Context, at topics.RecordAddress) (*records.Record, error) {
	return l.run.raw(at.Offset), nil
}

// flowDecoder decodes each record under the settings of its line.
type flowDecoder struct{ run *run }

func (d flowDecoder) Registration(ctx context.Context, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
	return d.run.flowOf(int(rec.Offset)).Topic(rawTopic).Registration(ctx, rec, o)
}

func (d flowDecoder) Value(ctx context.Context, rec *kgo.Record) ([]byte, error) {
	return d.run.flowOf(int(rec.Offset)).Topic(rawTopic).Value(ctx, rec)
}

type everyone struct{}

func (everyone) AllTenants() bool           { return true }
func (everyone) MayTenant(string) bool      { return true }
func (everyone) OnlyTenant() (string, bool) { return "", false }
