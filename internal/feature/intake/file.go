package intake

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"iter"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/feed"
	"dedupledger/internal/keys/split"
	"dedupledger/topics"
)

// What became of a file: the label of dedup_split_files_total.
const (
	resultSplit   = "split"
	resultSingle  = "single" // or left to the filter
	resultFaulty  = "faulty" // split, but some of its parts are refused
	resultKnown   = "known"  // the ledger has it as a whole
	resultFlow    = "other_flow"
	resultRefused = "refused"
)

// File is a record on its way to a raw topic.
type File struct {
	in        *kgo.Record
	input     topics.Input
	origin    string
	route     *topics.Route
	partition int32        // of the raw topic
	scope     topics.Scope // zero if it is malformed
	batch     *split.Batch // nil unless its flow is split
	unpacked  bool         // the batch was in a container
	isPackage bool         // as container.Cutting.Package
	twoForms  bool         // as container.Cutting.TwoForms
	packageID string       // the transport ID that was inside the package
	held      int          // the bytes of its content
	parent    int          // its number, if it is a redriven part
	asSent    bool         // it is redriven, and there is nothing to split

	result  string
	refusal string // a reason code
}

func (f *File) refuse(code string) { f.result, f.refusal = resultRefused, code }

func (f *File) lookup(input topics.Input) split.Lookup {
	return decode.Headers(input, f.in)
}

// size estimates the bytes of its records.
func (f *File) size() int64 {
	if f.result != resultSplit {
		return sizeOf(f.in)
	}
	return f.batch.Size() + int64(f.batch.Len())*(sizeOf(f.in)-int64(len(f.in.Value)))
}

// Records yields the parts in order, or the whole file.
func (f *File) Records() iter.Seq[*kgo.Record] {
	return func(yield func(*kgo.Record) bool) {
		shared := f.headers(f.in.Headers)
		if f.result != resultSplit {
			yield(f.record(f.in.Value, shared))
			return
		}
		for i := range f.batch.Len() {
			headers := slices.Concat(shared, []kgo.RecordHeader{header(split.HeaderPart, split.Position(i+1, f.batch.Len()))})
			if n := f.batch.Repeat(i); n > 0 {
				headers = append(headers, header(split.HeaderRepeat, strconv.Itoa(n)))
			}
			if code := f.batch.Refusal(i); code != "" {
				headers = append(headers, header(split.HeaderRefused, code))
			}
			if name := f.batch.Beside(i); name != "" {
				headers = f.asBeside(headers, name)
			}
			if !yield(f.record(f.batch.Part(i), headers)) {
				return
			}
		}
	}
}

// asBeside marks a part that is no document, and gives it its own name in place of its package's.
func (f *File) asBeside(headers []kgo.RecordHeader, name string) []kgo.RecordHeader {
	fileName := f.input.Name(topics.HeaderFileName)
	headers = slices.DeleteFunc(headers, func(h kgo.RecordHeader) bool { return strings.EqualFold(h.Key, fileName) })
	return append(headers, header(fileName, name), header(split.HeaderBeside, "true"))
}

// ofContainer matches the headers that are wrong for what was taken out of a container.
var ofContainer = regexp.MustCompile(`(?i)^content-(type|length|(transfer-)?encoding)$`)

func (f *File) isRedrivenPart() bool { return f.parent != 0 }

// drops reports whether a header of the incoming record would be wrong on the outgoing ones.
func (f *File) drops(h kgo.RecordHeader) bool {
	// Only the stage may set its headers. A redriven part has them from the stage, and goes on naming its file.
	if !f.isRedrivenPart() && split.IsHeader(h.Key) {
		return true
	}
	if f.result != resultSplit {
		return false
	}
	if f.unpacked && ofContainer.MatchString(h.Key) {
		return true
	}
	// Each new part gets its own.
	return strings.EqualFold(h.Key, split.HeaderPart) || strings.EqualFold(h.Key, split.HeaderBeside)
}

// headers returns those that all records of the file share: the producer's, and then the stage's.
func (f *File) headers(sent []kgo.RecordHeader) []kgo.RecordHeader {
	if f.asSent {
		return sent
	}
	cut := f.result == resultSplit
	all := slices.DeleteFunc(slices.Clone(sent), f.drops)
	switch {
	case !f.isRedrivenPart():
		all = append(all, header(split.HeaderOrigin, f.origin))
		if cut || f.result == resultRefused {
			sum := sha256.Sum256(f.in.Value)
			all = append(all, header(split.HeaderSHA256, hex.EncodeToString(sum[:])))
		}
	case cut:
		all = append(all, header(split.HeaderParent, strconv.Itoa(f.parent)))
	}
	if cut && f.packageID != "" {
		all = append(all, header(topics.HeaderTransferID, f.packageID))
	}
	if sender := f.innerSender(); sender != "" {
		all = append(all, header(f.input.Name(topics.HeaderSender), sender))
	}
	if f.result == resultRefused {
		all = append(all, header(split.HeaderRefused, f.refusal))
	}
	return all
}

// innerSender returns the sender that only a package names, and that its parts would lose: an AS4
// party, or a mail's From address.
func (f *File) innerSender() string {
	if f.result != resultSplit || !f.unpacked || feed.Sender(f.lookup(f.input), "") != "" {
		return ""
	}
	field := cmp.Or(docalias.TransportSender(f.packageID), feed.MailSender(f.in.Value))
	sender, _ := url.PathUnescape(field) // a key's field is well encoded
	return sender
}

func (f *File) record(value []byte, headers []kgo.RecordHeader) *kgo.Record {
	return &kgo.Record{Topic: f.route.Raw, Partition: f.partition, Key: f.in.Key, Value: value, Headers: headers, Timestamp: f.in.Timestamp}
}

func header(name, value string) kgo.RecordHeader {
	return kgo.RecordHeader{Key: name, Value: []byte(value)}
}

// sizeOf includes what a header costs beside its text, because a record can have very many.
func sizeOf(rec *kgo.Record) int64 {
	const perHeader = 40
	n := len(rec.Key) + len(rec.Value)
	for _, h := range rec.Headers {
		n += len(h.Key) + len(h.Value) + perHeader
	}
	return int64(n)
}

func addressOf(rec *kgo.Record) string {
	return topics.RecordAddress{Topic: rec.Topic, Partition: rec.Partition, Offset: rec.Offset}.String()
}
