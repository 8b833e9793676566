package archive

import (
	"cmp"
	"time"

	"github.com/parquet-go/parquet-go"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// record reads a Parquet row by column name. A column that the file lacks is null.
type record struct {
	kind   string
	leaves map[string]int
	row    parquet.Row
}

func (r *record) value(name string) parquet.Value {
	if i, ok := r.leaves[name]; ok {
		return r.row[i]
	}
	return parquet.NullValue()
}

func (r *record) bytes(name string) []byte { return r.value(name).ByteArray() }
func (r *record) text(name string) string  { return string(r.bytes(name)) }

// is reports whether a column equals want. An empty want matches anything.
func (r *record) is(name, want string) bool { return want == "" || string(r.bytes(name)) == want }

// inScope reports whether the record is in a ledger scope, or in one where its flow keeps documents or the keys of a
// further clean topic.
func (r *record) inScope(scope string) bool {
	if r.is("scope", scope) {
		return true
	}
	stored := r.text("scope")
	ofFlow := ledger.Tenant(stored)+":"+r.text("flow") == scope
	return ofFlow && (ledger.IsShared(stored) || ledger.IsFurtherScope(stored))
}

func (r *record) time(name string) time.Time {
	if v := r.value(name); !v.IsNull() {
		return time.UnixMicro(v.Int64()).UTC()
	}
	return time.Time{}
}

func (r *record) event() ledger.Event {
	if r.kind == kindLedger {
		return ledger.Event{At: r.time("first_seen_at"), Row: r.found()}
	}
	return ledger.Event{At: r.time("seen_at"), Record: r.sighting()}
}

func (r *record) origin() ledger.Origin {
	o := ledger.Origin{Ingress: ledger.Ingress(r.value("origin_gate").Byte()), Client: r.text("origin_client"), Attempt: r.text("origin_attempt")}
	if copy(o.Topic[:], r.bytes("origin_topic")) > 0 {
		o.Partition, o.Epoch, o.Offset = r.value("origin_partition").Int32(), r.value("origin_epoch").Int32(), r.value("origin_offset").Int64()
	}
	return o
}

func (r *record) found() *ledger.Found {
	f := &ledger.Found{
		LastSeenAt: r.time("last_seen_at"), ClosedAt: r.time("closed_at"), ClosedBy: r.text("closed_by"),
		AliasOf: r.text("alias_of"), SourceService: r.text("source_service"), Flow: r.text("flow"), RecordTime: r.time("record_time"),
	}
	f.Scope, f.Key, f.HashMode, f.Origin = r.text("scope"), r.text("key"), r.text("hash_mode"), r.origin()
	f.FirstSeenAt, f.ExpiresAt, f.WindowEnd = r.time("first_seen_at"), r.time("expires_at"), r.time("window_end")
	f.Envelope, f.SourceName = r.text("envelope"), r.text("source_name")
	f.Accounts = r.text("accounts_hash")
	f.Sender = r.text("sent_by")
	f.Feed = r.text("feed")
	f.ByAnswer = r.is("document_kind", docalias.CopyFile) && r.text("origin_client") != ledger.ReleaseClient
	f.RetryCount, f.DriftCount = r.value("retry_count").Int64(), r.value("drift_count").Int64()
	copy(f.PayloadSHA256[:], r.bytes("payload_sha256"))
	copy(f.CanonicalSHA256[:], r.bytes("canonical_sha256"))
	return f
}

func (r *record) sighting() *ledger.RecordEvent {
	s := &ledger.RecordEvent{
		SeenAt: r.time("seen_at"), Scope: r.text("scope"), Key: r.text("key"), Flow: r.text("flow"), State: r.text("state"),
		Action: r.value("action").Int64(), Reason: r.text("reason"), SourceService: r.text("source_service"), Origin: r.origin(),
		RowFirstSeenAt: r.time("row_first_seen_at"), Matched: r.text("matched"), RecordTime: r.time("record_time"),
	}
	s.Aliases, s.Envelope, s.SourceName, s.DeliveredAs = r.text("aliases"), r.text("envelope"), r.text("source_name"), r.text("delivered_as")
	s.Accounts = r.text("accounts_hash")
	s.Sender = cmp.Or(r.text("sender"), r.text("sent_by"))
	s.Feed = r.text("feed")
	s.Kind = r.text("document_kind")
	copy(s.CanonicalSHA256[:], r.bytes("canonical_sha256"))
	if s.DeliveredAs == ledger.DeliveredObserved {
		s.State = "" // it never had a review item
	}
	for _, v := range []ledger.Verdict{ledger.Seen, ledger.Drift, ledger.Invalid} {
		if r.is("status", v.String()) {
			s.Verdict = v
		}
	}
	if !s.RowFirstSeenAt.IsZero() {
		s.RowKey = cmp.Or(r.text("row_key"), s.Key)
	}
	copy(s.PayloadSHA256[:], r.bytes("payload_sha256"))
	return s
}
