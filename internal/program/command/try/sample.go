package try

import (
	"encoding/json"
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/changed"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/idcheck"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// Limits of the sample in which fields are examined.
const (
	sampleRecords = 5000
	sampleBytes   = 16 << 20
	maxDocument   = 1 << 20
	maxFields     = 256
	bytesOfValue  = 100 // what a field takes to remember one
	maxDepth      = 6
)

// sample collects the values of everything that could be an ID.
type sample struct {
	seed        maphash.Seed
	records     []sampled
	bytes       int
	payloads    map[uint64]bool // each with its scope
	scopes      map[string]bool
	keyIsScope  bool              // so the record key is no ID
	seeksNoID   bool              // so it keeps no fields
	keyIsTenant bool              // each record key is a scope of its own
	namesScopes bool              // a record has a valid one, which record-key would replace by a fixed one
	fields      map[string]*field // by the argument of --id
	tenant      string            // the argument of --tenant that gives the counts of the fields, or ""
	changes     changeStream
	kinds       map[string]changed.Kind // of the paths in the values; nil until digest has run
}

// sampled is one record.
type sampled struct {
	address    topics.RecordAddress
	tenantFlow string
	scope      string // within which an ID is unique
	document   []byte // nil if it is large
	payload    uint64

	// The sums of the hashes of its fields, by changed.Kind. A value without fields is all content.
	sums [changed.AttemptID + 1]uint64
}

// field holds one candidate's values.
type field struct {
	id               string // the argument of --id
	present, changed int
	values           []uint64       // their hashes, by record; 0 or beyond the end where a record has none
	firsts           map[uint64]int // the first record of each value, by its term in the scope
	first            uint64         // its first value
	varies           bool
	unlike, uuids    int // values that are times, fractions or sentences; values that are UUIDs
}

// scoped is a value in a scope, because two tenants can use one ID.
type scoped struct {
	scope string
	value uint64
}

func (f *field) valueIn(record int) uint64 {
	if record >= len(f.values) {
		return 0
	}
	return f.values[record]
}

func newSample(o *Options) *sample {
	return &sample{
		scopes: map[string]bool{}, keyIsScope: o.ScopesInRecords,
		seed: maphash.MakeSeed(), payloads: map[uint64]bool{}, fields: map[string]*field{},
	}
}

// hasFewScopes reports whether several scopes have a few records each.
func (s *sample) hasFewScopes() bool { return len(s.scopes) > 1 && 4*len(s.scopes) <= len(s.records) }

func (s *sample) full() bool { return len(s.records) >= sampleRecords || s.bytes >= sampleBytes }

// add examines a record. document is its value, with Avro converted to JSON, and is kept unless it is large.
func (s *sample) add(rec *kgo.Record, scope string, document []byte) {
	this := sampled{address: address(rec), tenantFlow: scope, scope: scope, payload: maphash.Bytes(s.seed, document)}
	if len(document) <= maxDocument {
		this.document = document
	}
	if s.keyIsTenant {
		this.scope += " " + string(rec.Key)
	}
	if _, err := topics.ParseScope(scope); err == nil && s.keyIsScope {
		s.namesScopes = true
	}

	// Two tenants can use one ID, and try then proposes --tenant.
	var candidates [][2]string
	s.eachField(rec, document, func(id, value string) {
		if idcheck.NamesTenant(id) {
			this.scope += " " + value
			s.noteTenant(id)
		} else {
			candidates = append(candidates, [2]string{id, value})
		}
	})

	s.records = append(s.records, this)
	s.bytes += len(this.document)
	s.payloads[this.payload+maphash.String(s.seed, this.scope)] = true
	s.scopes[this.scope] = true
	for _, c := range candidates {
		s.note(c[0], c[1])
	}
}

// noteTenant keeps the first of such fields by name, as the check of an entry does.
func (s *sample) noteTenant(field string) {
	if s.tenant == "" || field < s.tenant {
		s.tenant = field
	}
}

// eachField visits the places of a record that --id can name.
func (s *sample) eachField(rec *kgo.Record, document []byte, note func(id, value string)) {
	if _, err := topics.ParseScope(string(rec.Key)); !s.keyIsTenant && (err != nil || !s.keyIsScope) {
		note(rules.IDRecordKey, string(rec.Key))
	}
	header := decode.Headers(topics.Input{}, rec)
	extract := func(id, extractor string) msgkey.Code {
		chain, _ := msgkey.Options{Version: msgkey.CurrentVersion()}.NewChain(extractor) // it needs no options
		found, code := chain.Extract(&msgkey.Message{Value: document, Header: header})
		note(id, found.Key)
		return code
	}
	asChange := extract(rules.IDDebezium, msgkey.Debezium)
	extract(rules.IDCloudEvents, msgkey.CE)
	extract(topics.HeaderKey, msgkey.Header)
	for _, h := range slices.Backward(rec.Headers) { // the filter reads the last of a name
		if name := strings.ToLower(h.Key); idcheck.Typable(name) && !idcheck.AddedByUs(name) {
			note(rules.IDHeader+name, string(h.Value))
		}
	}

	var root any
	if len(document) <= maxDocument {
		root = changed.ParseJSON(document)
	}
	s.changes.add(root, asChange)
	if !s.seeksNoID {
		walk("", root, 0, note)
	}
}

// walk visits the strings and numbers in nested objects. Array items rarely identify a message.
func walk(pointer string, value any, depth int, note func(key, value string)) {
	switch v := value.(type) {
	case map[string]any:
		if depth == maxDepth {
			return
		}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if idcheck.Typable(name) {
				walk(changed.Child(pointer, name), v[name], depth+1, note)
			}
		}
	case string:
		note(pointer, v)
	case json.Number:
		note(pointer, v.String())
	}
}

// note adds a value of the last record.
func (s *sample) note(id, value string) {
	f := s.fields[id]
	if id == "" || value == "" || f == nil && !s.hasRoomFor(id) || f != nil && len(f.values) == len(s.records) {
		return
	}
	sum := maphash.String(s.seed, value)
	if f == nil {
		f = &field{id: id, firsts: map[uint64]int{}, first: sum}
		s.fields[id] = f
	}

	last := len(s.records) - 1
	f.values = append(f.values, make([]uint64, last-len(f.values))...)
	f.values = append(f.values, sum)
	s.bytes += bytesOfValue
	f.present++
	f.varies = f.varies || sum != f.first
	if id != rules.IDRecordKey && unlikeID(value) {
		f.unlike++
	}
	if isUUID(value) {
		f.uuids++
	}

	key := s.term(s.records[last].scope, sum)
	if first, known := f.firsts[key]; !known {
		f.firsts[key] = last
	} else if s.records[first].payload != s.records[last].payload {
		f.changed++
	}
}

// hasRoomFor keeps some for the IDs that follow many other fields.
func (s *sample) hasRoomFor(id string) bool {
	return len(s.fields) < maxFields || len(s.fields) < 2*maxFields && idcheck.IsNamedLikeID(id)
}

// digest fills in the sums of the records, which only a choice between IDs needs.
func (s *sample) digest() {
	if s.kinds != nil {
		return
	}

	s.kinds = map[string]changed.Kind{}
	for i := range s.records {
		r := &s.records[i]
		values := changed.ValuesOf(r.document)
		if values == nil {
			r.sums[changed.Content] = r.payload
		}
		for path, all := range values {
			if _, known := s.kinds[path]; !known {
				s.kinds[path] = changed.KindOf(path, all...)
			}
			r.sums[s.kinds[path]] += s.term(path, maphash.String(s.seed, strings.Join(all, "\x00")))
		}
	}
}

func (s *sample) term(path string, value uint64) uint64 {
	return maphash.Comparable(s.seed, scoped{path, value})
}

// contentWithout returns the hash of a record's content apart from one candidate.
func (s *sample) contentWithout(f *field, record int) uint64 {
	sum := s.records[record].sums[changed.Content]
	if kind, inValue := s.kinds[f.id]; inValue && kind == changed.Content {
		sum -= s.term(f.id, f.valueIn(record))
	}
	return sum
}

// eachRepeat visits the records that repeat a candidate's value, with the first that had it.
func (s *sample) eachRepeat(f *field, visit func(first, repeat *sampled)) {
	for i, value := range f.values {
		if first := f.firsts[s.term(s.records[i].scope, value)]; value != 0 && first != i {
			visit(&s.records[first], &s.records[i])
		}
	}
}
