package try

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/memledger"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/diff"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// maxLeftOut bounds the changed and unreadable documents that an import lists. All are counted.
const maxLeftOut = 50_000

// ImportOptions configure Import. The listing is sorted by time.
type ImportOptions struct {
	*FileOptions
	From   string // the origin's client
	DryRun bool
	Types  *doctype.Catalog // of the flow
	// Renumbered names the types whose number, series or issuer came from other fields under replaced rules.
	Renumbered []string
	Finder     ledger.PayloadFinder
	// Decode chooses keys as the filter does, or without a finder by today's rules alone. It is called concurrently.
	Decode func(context.Context, ledger.PayloadFinder, []*kgo.Record, []ledger.Origin) ([]ledger.Registration, error)
	// Register is cold.Ledger.ImportDocuments.
	Register func(ctx context.Context, regs []ledger.Registration, dryRun bool) ([]ledger.ImportResult, error)
}

// fileImport is the state of one run of Import.
type fileImport struct {
	*ImportOptions
	report *ImportReport
	known  fileIndex
	pairs  []pair
	doubts int // versions whose order the times do not show
}

// Import is Files with the real ledger, which keeps what the filter would have delivered. If it
// stops early, it returns the cause together with the report on what it has done.
func Import(ctx context.Context, o *ImportOptions) (*ImportReport, error) {
	r := &ImportReport{DryRun: o.DryRun, Skipped: append([]files.Skipped{}, o.Listing.Skipped...), LeftOut: []*Document{}}
	m := &fileImport{ImportOptions: o, report: r, known: fileIndex{last: map[uint32]int32{}}}

	// One batch is stored while the accounts of the next are hashed.
	var storing errgroup.Group
	err := o.eachBatch(ctx, func(batch []piece) error {
		accounts := m.hashAccounts(batch)
		if err := storing.Wait(); err != nil {
			return err
		}
		storing.Go(func() error { return m.store(ctx, batch, accounts) })
		return nil
	})
	err = cmp.Or(storing.Wait(), err)

	m.sumUpDoubts()
	m.known = fileIndex{} // the comparison needs its memory
	err = cmp.Or(err, o.compare(ctx, m.pairs))
	slices.SortStableFunc(r.LeftOut, func(a, b *Document) int { return cmp.Compare(a.rank(), b.rank()) })
	return r, err
}

func (m *fileImport) decode(ctx context.Context, batch []piece, finder ledger.PayloadFinder) ([]ledger.Registration, error) {
	regs, records, origins := make([]ledger.Registration, len(batch)), make([]*kgo.Record, len(batch)), make([]ledger.Origin, len(batch))
	for i := range batch {
		p, name := &batch[i], batch[i].Source
		name.File = filepath.Base(name.File)
		records[i] = &kgo.Record{Value: p.Value, Headers: p.headers, Timestamp: time.UnixMicro(m.Listing.Times[p.file])}
		origins[i] = ledger.Origin{Ingress: ledger.IngressImport, Client: m.From, Attempt: fmt.Sprintf("%.200s", name), Offset: int64(p.file)<<32 + int64(p.Line+p.Part)}
	}
	var g errgroup.Group
	for n := range maxDecoders {
		g.Go(func() error {
			from, to := n*len(batch)/maxDecoders, (n+1)*len(batch)/maxDecoders
			share, err := m.Decode(ctx, finder, records[from:to], origins[from:to])
			copy(regs[from:], share)
			return err
		})
	}
	err := g.Wait()
	for i := range regs {
		r := &regs[i]
		if r.RecordTime = records[i].Timestamp; batch[i].Err != nil || r.IsUnkeyed() {
			r.Keys, r.Reason = nil, cmp.Or(batch[i].refused, string(msgkey.KeyNotFound))
		}
	}
	return regs, err
}

// hashAccounts returns a hash for each piece. A dry run needs none.
func (m *fileImport) hashAccounts(batch []piece) []string {
	hashes := make([]string, len(batch))
	if m.DryRun {
		return hashes
	}
	var workers sync.WaitGroup
	for first := range maxDecoders {
		workers.Go(func() {
			for i := first; i < len(batch); i += maxDecoders {
				hashes[i] = diff.AccountsHash(batch[i].Value, m.Types)
			}
		})
	}
	workers.Wait()
	return hashes
}

// store registers a batch. Payloads are not stored, so it adds what a reviewer needs when a changed
// copy comes: the file's name and the hash of its accounts.
func (m *fileImport) store(ctx context.Context, batch []piece, accounts []string) error {
	regs, err := m.decode(ctx, batch, m.Finder)
	if err != nil {
		return err
	}
	for i := range regs {
		name := kgo.RecordHeader{Key: topics.HeaderFileName, Value: []byte(m.Listing.ShortName(batch[i].File))}
		regs[i].Document.Name = decode.SourceName(topics.Input{}, []kgo.RecordHeader{name})
		regs[i].Document.Accounts = accounts[i]
	}

	for from := 0; from < len(batch); from += ledger.MaxChunk {
		to := min(from+ledger.MaxChunk, len(batch))
		if err := m.register(ctx, batch[from:to], regs[from:to]); err != nil {
			return err
		}
	}
	return nil
}

// register imports one chunk. A dry run has stored nothing, so it puts the earlier documents with
// the same keys in front.
func (m *fileImport) register(ctx context.Context, chunk []piece, regs []ledger.Registration) error {
	var earlier []ledger.Registration
	if m.DryRun {
		for p := range m.piecesAt(m.known.find(regs...)) {
			decoded, err := m.decode(ctx, []piece{p}, m.Finder)
			if err != nil {
				return err
			}
			earlier = append(earlier, decoded...)
		}
	}
	results, err := m.Register(ctx, append(earlier, regs...), m.DryRun)
	if err != nil {
		return err
	}
	results = results[len(earlier):]
	unprotected, err := m.unprotected(ctx, chunk, regs, results)
	if err != nil {
		return err
	}

	for i := range chunk {
		if unprotected[i] {
			m.countUnprotected(&chunk[i])
		} else {
			m.count(&chunk[i], &regs[i], &results[i])
		}
	}
	m.Progress("reading files", int64(m.report.Files), int64(len(m.Listing.Paths)))
	return nil
}

func (m *fileImport) count(p *piece, reg *ledger.Registration, res *ledger.ImportResult) {
	r := m.report
	if r.Files = p.file + 1; p.failed() {
		r.Skipped = append(r.Skipped, files.Unreadable(p.File, p.Err))
		return
	}
	if r.Documents++; p.warning != "" {
		r.Unsplit++
	}
	r.Numbered = r.Numbered || reg.Document.Kind != ""
	switch res.Outcome {
	case ledger.Entered:
		r.Imported++
		m.known.add(p, reg)
	case ledger.EnteredVersion:
		r.Versions++
		m.checkOrder(p, reg)
		m.known.add(p, reg)
	case ledger.Known:
		r.Known++
		m.known.add(p, reg)
	case ledger.Over:
		m.countExpired(p)
	case ledger.KnownOtherHash:
		r.Changed++
		m.checkOrder(p, reg)
		m.list(p, reg, res)
	default:
		r.Unreadable++
		m.list(p, reg, res)
	}
}

// list reports a document that was left out.
func (m *fileImport) list(p *piece, reg *ledger.Registration, res *ledger.ImportResult) {
	if len(m.report.LeftOut) == maxLeftOut {
		return
	}
	d := &Document{Source: p.Source, size: len(p.Value), sum: memledger.Short(&reg.PayloadSHA256)}
	m.report.LeftOut = append(m.report.LeftOut, d)
	if res.Outcome != ledger.KnownOtherHash {
		d.Outcome, d.Verdict, d.Reason = ledger.OutcomeUnreadable.String(), ledger.Invalid.String(), reg.Reason
		if d.Cause = m.causeOf(d, p.Value); res.Outcome == ledger.MonthGone {
			d.Reason, d.Cause = topics.CodeLedgerRejected, "Its month is detached: attach dedup_ledger_"+reg.RecordTime.UTC().Format("2006_01")+" again, or drop it"
		}
		return
	}
	d.Outcome, d.Verdict, d.Key, d.Number = ledger.OutcomeReview.String(), ledger.Drift.String(), reg.Keys[0].Key, numberOf(reg.Keys)
	d.Fields = &Fields{Summary: "Not compared, because the ledger's copy is in no earlier file.", BankAccount: client.BankUnchecked}
	if res.Reason == ledger.ReasonCorrection {
		d.Summary = "A version that is older than the last one from live traffic, which stays as it is."
		return
	}
	if res.Reason != ledger.ReasonRepeated {
		d.Reason = res.Reason
	}
	places := m.known.find(*reg)
	if n := slices.IndexFunc(places, func(at place) bool { return at.sum == memledger.Short(&res.Original) }); n >= 0 {
		m.pairs = d.changes(places[n].document(m.Listing), m.pairs)
	}
}
