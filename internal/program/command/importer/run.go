package importer

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/ledger"
)

// Ledger is what an import needs of PostgreSQL.
type Ledger interface {
	// Import is safe to retry after any error.
	Import(ctx context.Context, in *ledger.Import) ([]ledger.Imported, error)
	// Repair records an audit event. The importer passes no changes.
	Repair(ctx context.Context, a ledger.Action, changes []ledger.Change) error
}

// Order is one import.
type Order struct {
	Terms
	In            io.Reader
	Size          int64  // of the file in bytes; 0: unknown
	Scope         string // of an import of documents
	Actor, Reason string
	DryRun        bool
	Ledger        Ledger
	Say           func(format string, args ...any) // reports progress
	Bad           func(setting.Problem)            // reports an invalid line
	Warn          func(setting.Problem)            // reports something accepted but doubtful; may be nil
	// OnTenant, if set, gets each line's tenant before the line is stored.
	OnTenant func(ctx context.Context, tenant string)
}

// CheckTenant calls OnTenant.
func (o *Order) CheckTenant(ctx context.Context, tenant string) {
	if o.OnTenant != nil {
		o.OnTenant(ctx, tenant)
	}
}

const (
	kindImport = "import" // of dedup_action

	progressEvery  = time.Second
	maxErrorsShown = 20
	maxNameLength  = 200 // characters of a file's name that the ledger keeps
)

// Run imports the file. After an error the report still shows the progress made. Imported
// keys stay, and importing the file again is safe.
func Run(ctx context.Context, o *Order) (*Report, error) {
	sum := sha256.New()
	r, err := open(io.TeeReader(o.In, sum), &o.Terms)
	if err != nil {
		return nil, err
	}
	w := &work{Order: o, report: Report{File: o.Name, DryRun: o.DryRun}, began: time.Now()}
	if err := o.Begin(ctx); err != nil {
		return nil, err
	}
	err = w.all(ctx, r)
	switch w.report.State = StateAfter(ctx, err); w.report.State {
	case stateDone:
		w.report.SHA256 = hex.EncodeToString(sum.Sum(nil))
		if w.report.Lines == 0 {
			w.warn(setting.Problem{At: setting.Place{Name: o.Name}, Why: "the file has no records: did the export fail?"})
		}
	case stateInterrupted:
		err = fmt.Errorf("interrupted after %d lines: import the file again; lines already imported are skipped", w.report.Lines)
	}
	w.report.AtMost = w.repeats.full
	w.report.took(time.Since(w.began))
	if recorded := o.Record(ctx, w.report.State, w.report); err == nil {
		err = recorded
	}
	return &w.report, err
}

// work is an import under way.
type work struct {
	*Order
	report       Report
	began        time.Time
	lastProgress time.Time
	repeats      repeats
}

// all imports the chunks in file order, so a key's first line wins, while reading ahead.
func (w *work) all(ctx context.Context, r *reader) error {
	reading, cancel := context.WithCancel(ctx)
	ahead := make(chan *chunk, 2)
	ended := make(chan struct{})
	go func() { defer close(ended); r.chunks(reading, ahead) }()
	// A reader that waits for a terminal or a pipe ends with the process.
	defer cancel()
	w.lastProgress = w.began
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case c, more := <-ahead:
			if !more {
				<-ended
				return ctx.Err()
			}
			if err := w.importChunk(ctx, c); err != nil {
				return err
			}
		}
	}
}

func (w *work) importChunk(ctx context.Context, c *chunk) error {
	for _, p := range c.warnings {
		w.warn(p)
	}
	for _, p := range c.bad {
		w.bad(p)
	}
	for i := range c.lines {
		w.CheckTenant(ctx, ledger.Tenant(c.lines[i].Key.Scope))
	}
	if len(c.lines) > 0 {
		states, err := w.Ledger.Import(ctx, &ledger.Import{From: kept(w.Name), DryRun: w.DryRun, Lines: c.lines})
		if err != nil {
			return fmt.Errorf("%s, after %d lines: %w", w.Name, w.report.Lines, err)
		}
		w.count(c, states)
	}
	w.report.Lines += int64(c.read)
	w.report.Opaque += int64(c.opaque)
	w.report.Suspect += int64(c.suspect)
	if c.err != nil {
		return c.err
	}
	w.progress(c.bytes)
	return nil
}

func (w *work) count(c *chunk, states []ledger.Imported) {
	for i, s := range states {
		if w.DryRun {
			s = w.repeats.look(&c.lines[i], s)
		}
		switch s {
		case ledger.Entered:
			w.report.Imported++
		case ledger.Known:
			w.report.Known++
		case ledger.KnownOtherHash:
			w.report.Known++
			w.report.OtherHash++
		case ledger.Over:
			w.report.Expired++
		case ledger.Future:
			w.report.Future++
		default:
			month := c.lines[i].FirstSeenAt.Format("2006_01")
			w.bad(problem(w.Name, c.at[i], &fieldError{
				columnFirst, c.lines[i].FirstSeenAt.Format(time.RFC3339),
				"its month partition is detached: attach dedup_ledger_" + month + " again, or drop it",
			}))
		}
	}
}

func (w *work) warn(p setting.Problem) {
	if w.Warn != nil {
		w.Warn(p)
	}
}

func (w *work) bad(p setting.Problem) {
	if w.report.Bad++; w.report.Bad <= maxErrorsShown {
		w.Bad(p)
	}
}

func (w *work) progress(bytes int64) {
	now := time.Now()
	if now.Sub(w.lastProgress) < progressEvery {
		return
	}
	w.lastProgress = now
	part := ""
	if w.Size > 0 {
		part = fmt.Sprintf(" %d%%,", min(100, 100*bytes/w.Size))
	}
	w.Say("import: %s:%s %d lines, %.0f/s", w.Name, part, w.report.Lines, float64(w.report.Lines)/now.Sub(w.began).Seconds())
}

// StateAfter returns the state of an import that has ended with err.
func StateAfter(ctx context.Context, err error) string {
	switch {
	case err == nil:
		return stateDone
	case ctx.Err() != nil:
		return stateInterrupted
	}
	return stateFailed
}

// Begin writes an audit event before any row, so that a killed import leaves a trace.
func (o *Order) Begin(ctx context.Context) error { return o.Record(ctx, stateBegun, nil) }

// Record writes an audit event.
func (o *Order) Record(ctx context.Context, state string, counts any) error {
	if o.DryRun {
		return nil
	}
	detail := map[string]any{"state": state}
	if o.Window > 0 {
		detail["window"] = setting.FormatDuration(o.Window)
	}
	if o.Scope != "" {
		detail["scope"] = o.Scope
	}
	if counts != nil {
		detail["counts"] = counts
	}
	a := ledger.Action{Actor: o.Actor, Kind: kindImport, Target: kept(o.Name), Reason: o.Reason, Detail: detail}
	if err := o.Ledger.Repair(ctx, a, nil); err != nil {
		return fmt.Errorf("recording the import: %w", err)
	}
	return nil
}
