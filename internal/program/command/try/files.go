package try

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/intake"
	"dedupledger/internal/feature/memledger"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// MaxDocuments is the default of FileOptions.MaxDocuments. The report holds every document.
const MaxDocuments = 1_000_000

// FileOptions configure Files.
type FileOptions struct {
	Listing      *files.Listing
	Reader       *files.Reader
	Rules        Rules
	Flow         *rules.Flow
	Scope        topics.Scope
	Keyer        rules.Keyer
	Stage        *intake.Planner // nil unless batches are split
	MaxDocuments int
	Progress     files.Progress
}

// FileReport is the result of Files, and the JSON of `dedup try PATH`.
type FileReport struct {
	Files    int             `json:"files"`
	Batches  int             `json:"batches"` // files that were split
	Order    string          `json:"order"`
	Complete bool            `json:"complete"` // false if the run ended early or a file could not be read
	Verdicts Verdicts        `json:"verdicts"`
	Skipped  []files.Skipped `json:"skipped"`
	Warnings []string        `json:"warnings"`

	Suggestions []*TypeSuggestion `json:"suggestedTypes,omitempty"`
	hasTypes    bool              // a document is unknown, or of a declared or built-in type

	Documents []*Document `json:"documents,omitempty"` // in the order in which they were judged
}

// Document is a file, a line or a part of a batch, with its verdict.
type Document struct {
	files.Source
	Outcome string `json:"outcome"`
	Verdict string `json:"verdict"`
	Reason  string `json:"reason,omitempty"`
	Cause   string `json:"cause,omitempty"` // the reason in words
	Type    string `json:"type,omitempty"`  // its document type or format, or "unknown"
	Key     string `json:"key,omitempty"`
	Number  string `json:"number,omitempty"`
	// Original is the document that a resend repeats, or the last delivered version of a changed one.
	Original *files.Source     `json:"original,omitempty"`
	Facts    *topics.FileFacts `json:"facts,omitempty"` // as in the headers of its record
	*Fields

	size int
	sum  uint64 // shows whether the second reading has the same bytes

	differsWidely bool // from the original with its number
}

// Fields is how a changed document differs from its original.
type Fields struct {
	Changes     []client.FieldChange `json:"changes,omitempty"` // bank accounts first
	ChangeCount int                  `json:"changeCount"`
	Summary     string               `json:"summary"`
	BankAccount string               `json:"bankAccount"` // as in client.Diff
}

// fileTrial is the state of one run of Files.
type fileTrial struct {
	*FileOptions
	report  *FileReport
	judge   *judge
	first   map[*memledger.Row]*Document
	latest  map[*memledger.Row]*Document // the last delivered version, unless that is the first
	changed map[content]*Document
	pairs   []pair
	types   typeSurvey
	refused int64 // INVALID without being decoded
	unread  int   // files that could not be opened
}

// content is a payload under a row's key.
type content struct {
	of   *memledger.Row
	hash [32]byte
}

// Files judges files as if they reached an empty ledger now, one after the other. If it stops
// early, it returns the cause together with the report on what it has read.
func Files(ctx context.Context, o *FileOptions) (*FileReport, error) {
	r := &FileReport{Order: o.Listing.Order, Skipped: append([]files.Skipped{}, o.Listing.Skipped...), Warnings: []string{}}
	t := &fileTrial{
		FileOptions: o, report: r, judge: newJudge(o.Rules),
		first: map[*memledger.Row]*Document{}, latest: map[*memledger.Row]*Document{}, changed: map[content]*Document{},
		types: typeSurvey{catalog: o.Flow.Types(), matched: map[string]bool{}, incomplete: map[string][]*Document{}},
	}
	err := o.eachBatch(ctx, func(batch []piece) error { return t.add(ctx, batch) })
	r.Verdicts = t.judge.tally.report().Verdicts
	r.Verdicts.Invalid += t.refused
	err = cmp.Or(err, o.compare(ctx, t.pairs))
	t.warnOfRetries(ctx)
	r.Complete = err == nil && files.Failures(r.Skipped) == 0

	t.types.finish(r)
	if err == nil {
		t.warnOfUnusedTypes()
	}
	return r, err
}

func (t *fileTrial) add(ctx context.Context, batch []piece) error {
	records := make([]*kgo.Record, len(batch))
	for i := range batch {
		records[i] = &kgo.Record{Value: batch[i].Value, Headers: batch[i].headers, Offset: int64(len(t.report.Documents) + i)}
	}
	if err := t.judge.decode(ctx, records); err != nil {
		return err
	}
	for i := range batch {
		p := &batch[i]
		if limit := cmp.Or(t.MaxDocuments, MaxDocuments); len(t.report.Documents) == limit {
			return fmt.Errorf("the limit of %d documents was reached at %s; name fewer files", limit, p.Source)
		}
		if t.count(p); p.failed() {
			t.report.Skipped = append(t.report.Skipped, files.Unreadable(p.File, p.Err))
			continue
		}
		d := &Document{Source: p.Source, size: len(p.Value)}
		if p.refused != "" {
			d.Outcome, d.Verdict, d.Reason = ledger.OutcomeUnreadable.String(), ledger.Invalid.String(), p.refused
			t.refused++
		} else {
			t.decide(d, i, records[i])
			t.nameType(d, p.Value)
		}
		if d.Cause = t.causeOf(d, p.Value); p.warning != "" && d.Reason != string(msgkey.KeyNotFound) {
			t.report.Warnings = append(t.report.Warnings, p.warning)
		}
		t.report.Documents = append(t.report.Documents, d)
	}
	t.Progress("reading files", int64(t.report.Files+t.unread), int64(len(t.Listing.Paths)))
	return nil
}

func (t *fileTrial) count(p *piece) {
	if p.failed() && p.Line == 0 {
		t.unread++
	}
	if t.report.Files = p.file + 1 - t.unread; p.Part == 1 {
		t.report.Batches++
	}
}

// decide asks the judge for the verdict of the batch's ith record, and finds the document that it refers to.
func (t *fileTrial) decide(d *Document, i int, rec *kgo.Record) {
	r := &t.judge.batch[i]
	matched, _ := t.judge.memory.Match(r)
	if matched == nil && len(r.Keys) > 1 && slices.ContainsFunc(r.Keys, func(k ledger.Key) bool { return rules.NamesBatch(k.Key) }) {
		t.matchLinked(r, rec.Value)
	}
	v := t.judge.judge(i, rec)
	d.Verdict = v.String()
	d.Reason = v.reason
	d.sum = memledger.Short(&r.PayloadSHA256)
	d.Outcome = ledger.OutcomeOf(v.Verdict, v.reason).String()
	if len(r.Keys) == 0 {
		return
	}
	d.Key, d.Number = r.Keys[0].Key, numberOf(r.Keys)
	if facts := topics.FactsOf(r); facts != (topics.FileFacts{}) {
		d.Facts = new(facts)
	}
	if t.judge.result.Inserted {
		t.first[v.row] = d
		return
	}
	payload := content{v.row, cmp.Or(r.CanonicalSHA256, r.PayloadSHA256)}
	if v.Verdict == ledger.Seen || v.reason == ledger.ReasonRepeated {
		d.Original = &cmp.Or(t.changed[payload], t.first[v.row]).Source
		return
	}
	t.pairs = d.changes(cmp.Or(t.latest[v.row], t.first[v.row]), t.pairs)
	t.changed[payload] = d
	if v.reason == ledger.ReasonCorrection {
		t.latest[v.row] = d
	}
}

// changes gives d its original, and adds the two to the pairs that are compared.
func (d *Document) changes(original *Document, pairs []pair) []pair {
	d.Original, d.Fields = &original.Source, &Fields{Summary: notCompared, BankAccount: client.BankUnchecked}
	if d.Reason == ledger.ReasonOtherDocument {
		d.Summary = "Different documents are not compared."
		return pairs
	}
	return append(pairs, pair{original, d})
}

// matchLinked gives an unsplit batch the keys under which one of its documents is known, as the
// filter does with ledger.Keyed.Previous.
func (t *fileTrial) matchLinked(r *ledger.Registration, value []byte) {
	for k := t.Keyer.Key(t.Scope, value, nil).Previous; k != nil; k = k.Previous {
		linked := *r
		linked.Keys, linked.OnDrift = []ledger.Key{k.Key}, k.OnDrift
		for _, alias := range k.Aliases {
			linked.Keys = append(linked.Keys, ledger.Key{Scope: k.Key.Scope, Key: alias, Window: k.Key.Window})
		}
		if found, _ := t.judge.memory.Match(&linked); found != nil {
			*r = linked
			return
		}
	}
}

func numberOf(keys []ledger.Key) string {
	x := ledger.RecordEvent{}
	x.Key = keys[0].Key
	for _, alias := range keys[1:] {
		x.Aliases += alias.Key + " "
	}
	return review.Decoded(review.DocumentOf(&x))
}

// causeOf words a reason for someone who has a file and no flow.
func (o *FileOptions) causeOf(d *Document, value []byte) string {
	if d.Verdict == ledger.Invalid.String() {
		if hint := hintFor(d.Reason, value); hint != "" {
			return hint
		}
	}
	switch d.Reason {
	case string(msgkey.KeyNotFound), string(msgkey.JSONPointerNotFound), string(msgkey.JSONNotJSON):
		return o.causeOfNoKey(d.Reason, string(value[:min(len(value), 512)]))
	case string(msgkey.EmptyPayload):
		return "The file is empty"
	case string(msgkey.PayloadZip):
		return "A zip archive: unpack it first"
	case string(msgkey.PDFNoInvoice):
		return "The PDF has no embedded invoice; --id content finds identical files"
	case topics.CodeRecordTooLarge:
		return "Larger than topics.max_record_bytes"
	case string(msgkey.X12ISALayout):
		return "The ISA segment does not have its fixed widths; --lenient reads an unpadded one"
	case string(msgkey.EDIFACTUNZMismatch), string(msgkey.X12IEAMismatch):
		return "Header and trailer have different control numbers, which --lenient accepts"
	case ledger.ReasonRepeated:
		return "A resend that adds nothing, and needs no review"
	case ledger.ReasonCorrection:
		return "A new version, which passes"
	}
	if d.Fields == nil && d.Verdict != ledger.Invalid.String() {
		return ""
	}
	return review.Advise(d.Reason).Summary
}

func (o *FileOptions) causeOfNoKey(reason, head string) string {
	switch text := strings.TrimLeft(head, "\ufeff \t\r\n"); {
	case strings.ContainsFunc(text, func(r rune) bool { return r < '\a' }):
		return "Binary data of no known format"
	case reason == string(msgkey.JSONNotJSON):
		return "Not JSON"
	case reason == string(msgkey.JSONPointerNotFound) && strings.HasPrefix(text, "["):
		return "A JSON array: write one record a line, as jq -c '.[]' does"
	case reason == string(msgkey.JSONPointerNotFound):
		return "The key's field is missing"
	case strings.HasPrefix(text, "{"):
		return "JSON: name the field that identifies a record, as in --id /id"
	case slices.Equal(o.Flow.Extractors, []string{msgkey.JSON}):
		return "Not JSON; EDI documents need no --id"
	default:
		return "No known format"
	}
}
