package topics

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// FileFacts say what a record is, in the words of its headers HeaderFormat to HeaderMember. Each has at
// most 200 ASCII characters, and is empty if it is unknown.
type FileFacts struct {
	Format   string `json:"format,omitempty"`
	Type     string `json:"type,omitempty"`
	Partner  string `json:"partner,omitempty"`
	Number   string `json:"number,omitempty"`
	Wrappers string `json:"wrappers,omitempty"`
	Member   string `json:"member,omitempty"`
}

const (
	maxFact = 200
	cutMark = "~" // percent-encoding leaves no other
)

// factHeaders is in the order of FileFacts.values.
var factHeaders = [...]string{HeaderFormat, HeaderType, HeaderPartner, HeaderNumber, HeaderWrappers, HeaderMember}

func (f *FileFacts) values() [len(factHeaders)]*string {
	return [...]*string{&f.Format, &f.Type, &f.Partner, &f.Number, &f.Wrappers, &f.Member}
}

func (f *FileFacts) none() bool {
	return f.Format == "" && f.Type == "" && f.Partner == "" && f.Number == "" && f.Wrappers == "" && f.Member == ""
}

// FactsOf returns those of a decoded record.
func FactsOf(r *ledger.Registration) FileFacts {
	f := &r.Facts
	if f.Format == "" && f.Wrappers == nil && r.Document.Kind == "" { // as without the preset
		return FileFacts{}
	}
	return FileFacts{
		Format:   f.Format,
		Type:     keepStart(f.Type),
		Partner:  keepStart(cmp.Or(f.Partner, r.Document.Sender)),
		Number:   keepStart(f.Number),
		Wrappers: keepStart(strings.Join(f.Wrappers, ",")),
		Member:   memberField(f.Member),
	}
}

// ReadFacts returns those in the headers of an output. A raw record's headers are its producer's.
func ReadFacts(output *kgo.Record) (f FileFacts) {
	for i, value := range f.values() {
		text, _ := Last(output.Headers, factHeaders[i])
		*value = string(text)
	}
	return f
}

// AddTo gives the facts to an output that has none.
func (f *FileFacts) AddTo(output *kgo.Record) {
	w := headerWriter{headers: slices.Clip(output.Headers)}
	w.facts(f)
	output.Headers = w.headers
}

// facts must be written last. They do not count towards maxOurHeaders, so no other header gives way
// to them, and Overhead has room for them.
func (w *headerWriter) facts(f *FileFacts) {
	if f.none() {
		return
	}
	for i, value := range f.values() {
		w.optional(factHeaders[i], *value)
	}
}

// size returns the number of headers, and the bytes of their values.
func (f *FileFacts) size() (headers, bytes int) {
	if f.none() {
		return 0, 0
	}
	for _, value := range f.values() {
		if *value != "" {
			headers++
			bytes += len(*value)
		}
	}
	return headers, bytes
}

// keepStart cuts percent-encoded text.
func keepStart(text string) string {
	if len(text) <= maxFact {
		return text
	}
	end := maxFact - len(cutMark)
	for end > 0 && !startsCharacter(text, end) {
		end--
	}
	return text[:end] + cutMark
}

// memberField encodes a path. It keeps the end, which names the file.
func memberField(path string) string {
	if path == "" {
		return ""
	}
	text := strings.ReplaceAll(docalias.Field(path), "%2F", "/")
	if len(text) <= maxFact {
		return text
	}
	start := len(text) - maxFact + len(cutMark)
	for start < len(text) && !startsCharacter(text, start) {
		start++
	}
	return cutMark + text[start:]
}

// startsCharacter is false inside an escape, and at the later bytes of a UTF-8 sequence.
func startsCharacter(text string, at int) bool {
	if strings.Contains(text[max(0, at-2):at], "%") {
		return false
	}
	return text[at:] < "%80" || text[at:] >= "%C0"
}
