package try

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/idcheck"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/setup"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// trial is the state of one run.
type trial struct {
	o       *Options
	judges  []*judge // for Rules, then for Against
	sample  *sample
	unread  *sample // of the records in which the rules find no ID
	byKey   *sample // sample, with each record key as a tenant
	checked idcheck.Sample
	keys    setup.Keys // of checked
	copies  copies
	changes changes
	unsplit unsplit

	records        int64
	oldest, newest time.Time
	partitions     []Partition
	schemaKeys     schemaKeys
	keyedByChange  bool // a key came from the extractor debezium
	byEnvelope     bool
}

func newTrial(o *Options) *trial {
	t := &trial{o: o, judges: []*judge{newJudge(o.Rules)}, sample: newSample(o), unread: newSample(o)}
	t.keys = setup.Keys{}
	t.byKey = newSample(o)
	t.byKey.keyIsTenant = true
	t.sample.seeksNoID = o.Latest && o.Entry != nil
	t.copies = copies{originals: map[[2]string]original{}}
	if o.Against != nil {
		t.judges = append(t.judges, newJudge(*o.Against))
	}
	return t
}

// add judges records in order. After an error, t.records says how far it got.
func (t *trial) add(ctx context.Context, batch []*kgo.Record) error {
	for _, j := range t.judges {
		if err := j.decode(ctx, batch); err != nil {
			return err
		}
	}
	for i, rec := range batch {
		for _, j := range t.judges {
			if err := j.completeKey(ctx, i, rec); err != nil {
				return err
			}
		}
		if err := t.room(i); err != nil {
			return err
		}
		isSampled := !t.isFull() && rec.Value != nil
		document, err := t.examine(ctx, rec, t.judges[0].batch[i].TenantFlow)
		if err != nil {
			return err
		}
		current := t.judges[0].judge(i, rec)
		if isSampled {
			t.noteVerdict(rec, document, &t.judges[0].batch[i], &current)
		}
		if err := t.examineUnread(ctx, rec, document, &t.judges[0].batch[i]); err != nil {
			return err
		}
		t.schemaKeys.add(current.key, rec.Key)
		t.keyedByChange = t.keyedByChange || strings.HasPrefix(current.key, msgkey.Debezium+":")
		if t.o.Against != nil {
			t.changes.add(rec, t.judges[0].batch[i].TenantFlow, current, t.judges[1].judge(i, rec))
		}
		t.count(rec)
	}
	return nil
}

// room fails if the ith record of the batch has a new key and the memory is full.
func (t *trial) room(i int) error {
	keys := 0
	for _, j := range t.judges {
		keys += j.memory.Size()
	}
	limit := cmp.Or(t.o.MaxKeys, MaxKeys)
	if keys < limit || !slices.ContainsFunc(t.judges, func(j *judge) bool { return j.memory.Grows(&j.batch[i]) }) {
		return nil
	}
	return fmt.Errorf("%w (%d); choose a smaller range with --since or --limit", ErrTooManyKeys, limit)
}

func (t *trial) isFull() bool { return t.sample.full() || t.checked.Full() }

// examine returns the value of a sampled record, with Avro as JSON. All samples share that copy.
func (t *trial) examine(ctx context.Context, rec *kgo.Record, scope string) ([]byte, error) {
	if t.isFull() || rec.Value == nil {
		return nil, nil
	}
	document, err := t.judges[0].decoders[0].Value(ctx, rec)
	if err == nil {
		document = detach(document)
		t.sample.add(rec, scope, document)
		if t.o.Suggest && !t.sample.namesScopes {
			t.byKey.add(rec, scope, document)
		}
		t.unsplit.add(t.o.Flows.Reader(scope), document)
		t.byEnvelope = t.byEnvelope || t.o.Flows != nil && rules.NewKeyer(t.o.Flows).ByEnvelopeAlone(scope, document)
	}
	return document, err
}

// detach lets the fetched batch be freed. A large value is not kept.
func detach(document []byte) []byte {
	if len(document) > maxDocument {
		return document
	}
	return bytes.Clone(document)
}

// noteVerdict keeps what has become of a sampled record.
func (t *trial) noteVerdict(rec *kgo.Record, document []byte, r *ledger.Registration, v *verdict) {
	ignored := t.o.ignored(r.TenantFlow)
	t.copies.add(document, ignored, r, v)
	if t.o.Entry != nil {
		if len(document) > maxDocument {
			document = fmt.Appendf(nil, "SHA-256 %x", sha256.Sum256(document))
		}
		t.checked.Add(&idcheck.Record{Record: t.asProduced(rec, v.key), Document: document, Scope: r.TenantFlow, MessageKey: v.key, Verdict: v.Verdict, Reason: v.reason, Ignored: ignored})
		if v.key != "" {
			t.keys[setup.Place{Partition: rec.Partition, Offset: rec.Offset}] = maphash.Comparable(t.sample.seed, [2]string{r.TenantFlow, v.key})
		}
	}
}

// asProduced leaves out a dedup-key that only repeats the record's key, as `dedup topics separate` writes it.
func (t *trial) asProduced(rec *kgo.Record, key string) *kgo.Record {
	isEcho := func(h kgo.RecordHeader) bool { return h.Key == topics.HeaderKey && string(h.Value) == key }
	if strings.Contains(t.o.Entry.ID, topics.HeaderKey) || !slices.ContainsFunc(rec.Headers, isEcho) {
		return rec
	}
	produced := *rec
	produced.Headers = slices.DeleteFunc(slices.Clone(rec.Headers), isEcho)
	return &produced
}

// examineUnread samples a record of no known format, which is a dead letter or, under the preset,
// a file that is known only by its content. In a hub they can be few among many documents.
func (t *trial) examineUnread(ctx context.Context, rec *kgo.Record, document []byte, r *ledger.Registration) (err error) {
	isUnknownFile := r.Document.Kind == docalias.UnknownFile && r.Document.Envelope == ""
	hasNoID := isUnknownFile || r.Reason == string(msgkey.KeyNotFound)
	if !hasNoID || !t.o.Suggest || t.unread.full() || rec.Value == nil {
		return nil
	}
	if document == nil {
		document, err = t.judges[0].decoders[0].Value(ctx, rec)
		document = detach(document)
	}
	if err == nil {
		t.unread.add(rec, r.TenantFlow, document)
	}
	return err
}

func (t *trial) count(rec *kgo.Record) {
	t.records++
	if rec.Timestamp.UnixMilli() < 0 {
		return
	}
	if t.oldest.IsZero() || rec.Timestamp.Before(t.oldest) {
		t.oldest = rec.Timestamp
	}
	if rec.Timestamp.After(t.newest) {
		t.newest = rec.Timestamp
	}
}

func (t *trial) report(stopped error) *Report {
	r := &Report{
		Topic: t.o.Topic, Records: t.records, Oldest: t.oldest.UTC(), Newest: t.newest.UTC(), Complete: stopped == nil,
		Outcome: t.judges[0].tally.report(), Warnings: []string{}, Partitions: t.partitions,
		ByEnvelope: t.byEnvelope,
	}
	t.copies.describe(r)
	t.schemaKeys.describe(r)
	if !t.o.Suggest {
		r.adviseOnChosenKey()
	}
	r.adviseOnScopes(t.sample.namesScopes)
	t.unsplit.warn(r)
	if stopped != nil {
		r.Stopped = stopped.Error()
	}
	if t.o.Against != nil {
		r.Against = t.changes.report(t.judges[1].tally.report())
		r.Warnings = append(r.Warnings, t.changes.transition.warnings()...)
	}
	t.adviseOnID(r)
	if t.o.Entry != nil {
		r.Check = new(t.checked.Check(*t.o.Entry))
		r.keys = t.keys
	}
	return r
}
