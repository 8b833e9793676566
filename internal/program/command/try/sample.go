package try

import (
	"bytes"
	"encoding/json"
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/program/command/setup"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// Limits of the sample in which fields are examined.
const (
	sampleRecords = 5000
	sampleBytes   = 16 << 20
	maxDocument   = 1 << 20
	maxFields     = 256
	maxDepth      = 6
	maxName       = 100
)

// sample collects the values of everything that could be a key.
type sample struct {
	seed           maphash.Seed
	records, bytes int
	payloads       map[uint64]bool // each with its scope
	scopes         map[string]bool
	keyIsScope     bool              // so the record key is no ID
	namesScopes    bool              // a record has a valid one, which record-key would replace by a fixed one
	fields         map[string]*field // by the argument of --key
	changes        changeStream
	copies         copies
}

// field holds one candidate's values.
type field struct {
	present, changed int
	last             int               // the number of the last record that had it
	payloads         map[uint64]uint64 // the first payload of each value in each scope
	first            uint64            // its first value
	varies           bool
	unlike           int // values that are times, fractions or sentences
}

func newSample(o *Options) *sample {
	return &sample{
		scopes: map[string]bool{}, keyIsScope: o.ScopesInRecords,
		seed: maphash.MakeSeed(), payloads: map[uint64]bool{}, fields: map[string]*field{},
		copies: copies{originals: map[[2]string]original{}, latest: map[[32]byte]int{}},
	}
}

func (s *sample) full() bool { return s.records >= sampleRecords || s.bytes >= sampleBytes }

// add examines a record. document is its value, with Avro converted to JSON.
func (s *sample) add(rec *kgo.Record, scope string, document []byte) {
	s.records++
	s.scopes[scope] = true
	if _, err := topics.ParseScope(scope); err == nil && s.keyIsScope {
		s.namesScopes = true
	}
	inScope := maphash.String(s.seed, scope) // two tenants can use one ID
	payload := maphash.Bytes(s.seed, document) + inScope
	s.payloads[payload] = true
	note := func(key, value string) { s.note(key, value, inScope, payload) }
	if _, err := topics.ParseScope(string(rec.Key)); err != nil || !s.keyIsScope {
		note(setup.KeyRecord, string(rec.Key))
	}
	header := func(name string, back int) ([]byte, bool) { return topics.Input{}.Lookup(rec, name, back) }
	extract := func(key, extractor string) bool {
		chain, _ := msgkey.Options{Version: msgkey.CurrentVersion()}.NewChain(extractor) // it needs no options
		found, code := chain.Extract(&msgkey.Message{Value: document, Header: header})
		note(key, found.Key)
		return code == ""
	}
	isChange := extract(setup.KeyDebezium, msgkey.Debezium)
	extract(setup.KeyCloudEvents, msgkey.CE)
	for _, h := range slices.Backward(rec.Headers) { // the filter reads the last of a name
		if name := strings.ToLower(h.Key); typable(name) && !addedByUs(name) {
			note(setup.KeyHeader+name, string(h.Value))
		}
	}
	if len(document) <= maxDocument {
		s.bytes += len(document)
		root := parse(document)
		s.changes.add(root, isChange)
		walk("", root, 0, note)
	}
}

// addedByUs reports whether the filter or the split stage writes a header. The split stage's
// addresses differ in every copy.
func addedByUs(header string) bool { return topics.Ours(header) || strings.HasPrefix(header, "split-") }

// parse returns a JSON document, also behind a byte order mark or a Schema Registry frame, or nil.
func parse(document []byte) (root any) {
	const frame = 5
	if len(document) > frame && document[0] == 0 {
		document = document[frame:]
	}
	d := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(document, []byte("\ufeff"))))
	d.UseNumber()
	if d.Decode(&root) != nil {
		return nil
	}
	return root
}

// walk visits the strings and numbers in nested objects. Array items rarely identify a message.
func walk(pointer string, value any, depth int, note func(key, value string)) {
	switch v := value.(type) {
	case map[string]any:
		if depth == maxDepth {
			return
		}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if typable(name) {
				walk(child(pointer, name), v[name], depth+1, note)
			}
		}
	case string:
		note(pointer, v)
	case json.Number:
		note(pointer, v.String())
	}
}

func child(pointer, name string) string {
	return pointer + "/" + strings.ReplaceAll(strings.ReplaceAll(name, "~", "~0"), "/", "~1")
}

// typable reports whether a name can be shown in a terminal and given to --key.
func typable(name string) bool {
	return name != "" && len(name) <= maxName && utf8.ValidString(name) && name == strings.TrimSpace(name) &&
		!strings.ContainsFunc(name, func(r rune) bool { return r == ',' || !strconv.IsPrint(r) })
}

func (s *sample) note(key, value string, inScope, payload uint64) {
	f := s.fields[key]
	if key == "" || value == "" || f == nil && len(s.fields) == maxFields || f != nil && f.last == s.records {
		return
	}
	sum := maphash.String(s.seed, value)
	if f == nil {
		f = &field{payloads: map[uint64]uint64{}, first: sum}
		s.fields[key] = f
	}
	f.present, f.last = f.present+1, s.records
	if key != setup.KeyRecord && unlikeID(value) {
		f.unlike++
	}
	f.varies = f.varies || sum != f.first
	if first, known := f.payloads[sum+inScope]; !known {
		f.payloads[sum+inScope] = payload
	} else if first != payload {
		f.changed++
	}
}
