package topics

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/acl"
)

// A dead letter that has its payload keeps the producer's dedup-key, dedup-scope and
// dedup-attempt under these names. A redrive needs them once the raw record has expired.
const (
	HeaderInputKey     = "dedup-input-key"     // dead letters with their value: the producer's dedup-key, if any, in canonical form
	HeaderInputScope   = "dedup-input-scope"   // dead letters with their value: the producer's dedup-scope, if any
	HeaderInputAttempt = "dedup-input-attempt" // dead letters with their value: the producer's dedup-attempt, if any
)

// keptAs returns the name under which a dead letter keeps one of ownHeaders.
func keptAs(name string) string { return ourPrefix + "input-" + name[len(ourPrefix):] }

// input keeps the headers that the filter reads and does not forward.
func (w *headerWriter) input(in *kgo.Record, key string) {
	for _, name := range ownHeaders() {
		switch sent, ok := Last(in.Headers, name); {
		case !ok || !Ours(name):
		case name == HeaderKey:
			w.optional(HeaderInputKey, key)
		default:
			w.headers = append(w.headers, kgo.RecordHeader{Key: keptAs(name), Value: sent})
		}
	}
}

// InputHeaders returns the headers of a dead letter's raw record, except for dedup-*
// headers that the filter does not read.
func InputHeaders(dead *kgo.Record) []kgo.RecordHeader {
	headers := appendForeign(nil, dead.Headers)
	for _, name := range ownHeaders() {
		if sent, ok := Last(dead.Headers, keptAs(name)); ok && Ours(name) {
			headers = append(headers, kgo.RecordHeader{Key: name, Value: sent})
		}
	}
	return headers
}

// Released builds the clean record for a record of duplicates. The caller sets its topic
// and partition.
func Released(held *kgo.Record, payload []byte, id uuid.UUID) *kgo.Record {
	w := headerWriter{headers: appendForeign(nil, held.Headers)}
	for _, name := range []string{HeaderKey, HeaderScope, HeaderOrigin, HeaderFirstSeenAt, HeaderExpiresAt, HeaderSHA256} {
		value, _ := Last(held.Headers, name)
		w.text(name, string(value))
	}
	w.uuid(HeaderID, id)
	w.text(HeaderStatus, StatusReleased)
	w.facts(new(ReadFacts(held)))
	return &kgo.Record{Key: held.Key, Value: payload, Headers: w.headers, Timestamp: held.Timestamp}
}

// SetVersionOf makes a clean record name its first version, unless first is uuid.Nil or the
// record names one already.
func SetVersionOf(out *kgo.Record, first uuid.UUID) {
	if _, has := Last(out.Headers, HeaderVersionOf); !has && first != uuid.Nil {
		out.Headers = append(out.Headers, kgo.RecordHeader{Key: HeaderVersionOf, Value: []byte(first.String())})
	}
}

// Replayed builds a raw record's clean record again, marked with the replay's ID. With
// newID, its dedup-id is the UUIDv5 of that ID in the namespace of the original dedup-id.
// The caller sets its topic and partition.
func Replayed(in *kgo.Record, f *Decision, replayID string, newID bool) *kgo.Record {
	return replayed((&Builder{arena: new(Arena)}).Clean(in, f), f.Origin.ID(), replayID, newID)
}

// ReplayedRelease is like Replayed for a duplicate that was released with the dedup-id id.
// f.Entry.FactID is the first version that it named, if any.
func ReplayedRelease(in *kgo.Record, f *Decision, id uuid.UUID, replayID string, newID bool) *kgo.Record {
	out := Released((&Builder{arena: new(Arena)}).Clean(in, f), in.Value, id)
	SetVersionOf(out, f.Entry.FactID)
	return replayed(out, id, replayID, newID)
}

// ReplayedClean is like Replayed for a record of clean, whose dedup-id is id.
func ReplayedClean(in *kgo.Record, id uuid.UUID, replayID string, newID bool) *kgo.Record {
	headers := slices.DeleteFunc(slices.Clone(in.Headers), func(h kgo.RecordHeader) bool { return h.Key == HeaderReplayID })
	return replayed(&kgo.Record{Key: in.Key, Value: in.Value, Headers: headers, Timestamp: in.Timestamp}, id, replayID, newID)
}

func replayed(out *kgo.Record, id uuid.UUID, replayID string, newID bool) *kgo.Record {
	if newID {
		n := slices.IndexFunc(out.Headers, func(h kgo.RecordHeader) bool { return strings.EqualFold(h.Key, HeaderID) })
		out.Headers[n].Value = []byte(uuid.NewSHA1(id, []byte(replayID)).String())
		SetVersionOf(out, id) // or the consumer would have the document twice
	}
	out.Headers = append(out.Headers, kgo.RecordHeader{Key: HeaderReplayID, Value: []byte(replayID)})
	return out
}

// operator creates or checks the operator topic. The filter works without it, so a missing
// topic or ACL is only a note: the actions that need it say so.
func (r *Report) operator(ctx context.Context, adm *kadm.Client, p *Plan) error {
	name := p.Router.Operator()
	have, err := FetchLayout(ctx, adm, name)
	if err != nil {
		return err
	}
	fitted := *p
	fitted.Create.Replication = r.operatorReplication(p.Create.Replication)
	t := fitted.state(name, roleRaw, 1, have)
	switch {
	case have.hidden[name] && !p.CheckOnly:
		err = &acl.MissingError{Principal: r.principal, Rights: acl.Ensure([]acl.Name{acl.Named(name)})}
	case have.hidden[name]:
	case !t.present && p.CheckOnly:
		r.Operator = &Mismatch{Topic: name, Text: operatorNeeded + "it does not exist", Repair: "dedup topics ensure"}
	case !t.present:
		t.settings[cfgCleanup] = "compact"
		delete(t.settings, cfgRetention)
		err = r.create(ctx, adm, []*topicState{t})
	default:
		t.unread = len(have.lacksCompare([]string{name})) > 0
		err = describe(ctx, adm, []*topicState{t})
		c := &comparison{plan: p}
		c.election(t)
		r.Notes = append(r.Notes, c.found...)
		r.operatorCleanup(c, t)
	}
	return r.noteRefusal(name, err)
}

// operatorCleanup reports settings under which Kafka deletes receipts as a mismatch.
func (r *Report) operatorCleanup(c *comparison, t *topicState) {
	policy, known := t.settings[cfgCleanup]
	if !known || !strings.Contains(policy, "delete") {
		return
	}
	m := Mismatch{Topic: t.name, Repair: c.set(t, cfgCleanup, "compact")}
	if t.settings[cfgRetention] == "-1" && t.settings[cfgKeepBytes] == "-1" {
		if !strings.Contains(policy, "compact") {
			m.Text = cfgCleanup + "=delete: receipts are kept, but also those that name an erased tenant's keys"
			r.Notes = append(r.Notes, m)
		}
		return
	}
	m.Text = fmt.Sprintf("%s=%s: receipts expire, so a PostgreSQL restore could repeat a release, or undo a reopen, activation or erasure", cfgCleanup, policy)
	r.Mismatches = append(r.Mismatches, m)
}

const operatorNeeded = "release, redrive and replay need this topic, and without it a restore undoes activations, reopens and erasures: "

// operatorReplication follows the other topics in a cluster that is too small for the
// configured value. Following the broker count would weaken the topic while a broker is down.
func (r *Report) operatorReplication(configured int16) int16 {
	if int(configured) <= r.brokers {
		return configured
	}
	most := 1
	for _, t := range r.Present {
		most = max(most, t.Replication)
	}
	return int16(min(most, int(configured))) //nolint:gosec // at most an int16
}

// noteRefusal turns the cluster's refusal to create the operator topic into a note.
func (r *Report) noteRefusal(name string, err error) error {
	switch missing, denied := errors.AsType[*acl.MissingError](err); {
	case denied:
		r.Operator = &Mismatch{Topic: name, Text: operatorNeeded + "creating it is not permitted", Repair: r.principal.Commands(missing.Rights)[0]}
	case refusedByPolicy(err):
		r.Operator = &Mismatch{Topic: name, Text: operatorNeeded + err.Error(), Repair: "ask the cluster's administrator for this topic, compacted and with one partition"}
	case errors.Is(err, kerr.InvalidReplicationFactor):
		r.Operator = &Mismatch{Topic: name, Text: operatorNeeded + err.Error(), Repair: "start the missing brokers or lower topics.create.replication, then run dedup topics ensure"}
	default:
		return err
	}
	return nil
}
