package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// RunOptions select what Run does.
type RunOptions struct {
	Month      Month // empty for all months past months.keep
	KeepOnline bool  // export but drop nothing; Month may then be any month that has ended
	DryRun     bool
}

// Values of Outcome.Result.
const (
	ResultArchived = "archived"
	ResultExported = "exported"
	ResultDue      = "due" // in a dry run
	ResultKept     = "kept"
)

// Outcome is what Run did with a month.
type Outcome struct {
	Month  Month  `json:"month"`
	Result string `json:"result"`
	Rows   int64  `json:"rows"`
}

// Run archives the due months, oldest first. A month that must be kept does not stop the
// others; the error gives the reasons.
func (a *Archive) Run(ctx context.Context, o RunOptions) ([]Outcome, error) {
	v, months, err := a.prepareRun(ctx, o)
	if err != nil {
		return nil, err
	}
	outcomes := []Outcome{}
	var failures []error
	for _, due := range months {
		outcome := Outcome{Month: due.Month}
		if err := v.runMonth(ctx, o, &outcome); err != nil {
			if a.Conn.IsClosed() { // a commit may have gone through
				return outcomes, errors.Join(append(failures, fmt.Errorf("%s was interrupted; run again: %w", due.Month, err))...)
			}
			outcome.Result = ResultKept
			failures = append(failures, fmt.Errorf("%s was not dropped: %w", due.Month, err))
		}
		outcomes = append(outcomes, outcome)
	}
	if o == (RunOptions{}) {
		failures = append(failures, a.purge(ctx))
	}
	return outcomes, errors.Join(failures...)
}

func (a *Archive) prepareRun(ctx context.Context, o RunOptions) (v *inventory, months []Due, err error) {
	if err := a.LockAsOwner(ctx); err != nil {
		return nil, nil, err
	}
	if err := a.CheckPersistent(); err != nil {
		return nil, nil, err
	}
	if v, err = a.open(ctx); err == nil && !o.DryRun {
		err = v.claim(ctx, true)
	}
	if err == nil {
		months, err = a.monthsToRun(ctx, o)
	}
	switch {
	case err != nil || len(months) == 0:
	case o.KeepOnline:
		err = v.checkChain(ctx, v.chain, false, !o.DryRun)
	default:
		err = v.preflight(ctx, o.DryRun)
	}
	return v, months, err
}

func (a *Archive) monthsToRun(ctx context.Context, o RunOptions) (months []Due, err error) {
	keep := a.KeepOnline
	if o.KeepOnline && o.Month != "" {
		keep = 0
	}
	if months, err = DueMonths(ctx, a.Conn, keep); err != nil || o.Month == "" {
		return months, err
	}
	if months = slices.DeleteFunc(months, func(d Due) bool { return d.Month != o.Month }); len(months) > 0 {
		return months, nil
	}
	online, err := a.onlineMonths(ctx)
	if err != nil {
		return nil, err
	}
	exports, err := a.List(ctx, o.Month)
	if err == nil && (len(exports) == 0 || slices.Contains(online, o.Month)) {
		err = a.whyNotDue(ctx, o.Month)
	}
	return nil, err
}

// CheckPersistent refuses a directory that will vanish. Even an export that drops nothing
// must not go there: every later run needs its manifest.
func (a *Archive) CheckPersistent() error {
	dir, ok := a.Store.(interface{ Ephemeral() string })
	if !ok || a.AllowEphemeral {
		return nil
	}
	if storage := dir.Ephemeral(); storage != "" {
		return fmt.Errorf("%s is on %s, where archived months would be lost: mount a persistent volume there, or set archive.allow_ephemeral for a trial", a.Store, storage)
	}
	return nil
}

// whyNotDue explains why a month that is not archived yet cannot be archived.
func (a *Archive) whyNotDue(ctx context.Context, month Month) error {
	var current string
	if err := a.Conn.QueryRow(ctx, "select to_char(now() at time zone 'UTC', 'YYYY-MM')").Scan(&current); err != nil {
		return fmt.Errorf("reading the current month: %w", err)
	}
	if string(month) >= current {
		return fmt.Errorf("%s has not ended (UTC); choose an earlier month", month)
	}
	ended, err := DueMonths(ctx, a.Conn, 0)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(ended, func(d Due) bool { return d.Month == month }) {
		return fmt.Errorf("%s is not in PostgreSQL; `dedup archive run --dry-run` lists the months that are due", month)
	}
	return fmt.Errorf("%s is within months.keep (%d); add --keep-online to export it without dropping it", month, a.KeepOnline)
}

func (v *inventory) runMonth(ctx context.Context, o RunOptions, out *Outcome) (err error) {
	sources := monthSources(out.Month)
	if err := v.checkErasures(ctx, out.Month, ""); err != nil {
		return err
	}
	if !o.KeepOnline {
		if err := errors.Join(v.checkRules(out.Month), v.checkUnused(ctx, out.Month)); err != nil {
			return err
		}
	}
	if o.DryRun {
		out.Result = ResultDue
		out.Rows, err = v.count(ctx, sources[0])
		return err
	}
	if !o.KeepOnline {
		if err := v.watch(ctx, out.Month); err != nil {
			return err
		}
	}
	m, err := v.exportMonth(ctx, out.Month, exportOptions{sources: sources, lasting: !o.KeepOnline})
	if err != nil {
		return err
	}
	if out.Result, out.Rows = ResultExported, m.Rows[kindLedger]; o.KeepOnline {
		return nil
	}
	out.Result = ResultArchived
	return v.drop(ctx, m)
}

// Counts stay as long as their month's rows, online or archived, and while their tenant is held.
const purgeSQL = `with h as (delete from dedup_handled` + expiredCounts + `) delete from dedup_hour` + expiredCounts

const expiredCounts = ` where hour < $1 and to_char(hour at time zone 'UTC', 'YYYY-MM') <> all($2)
and not exists (select from dedup_archive where month = to_char(hour at time zone 'UTC', 'YYYY-MM') and retain_until > now())
and split_part(scope, ':', 1) not in (select tenant from dedup_tenant where held)`

// purge removes the hourly counts past archive.keep and expired restored tables.
func (a *Archive) purge(ctx context.Context) error {
	online, err := a.onlineMonths(ctx)
	if err == nil {
		err = a.exec(ctx, purgeSQL, a.firstRetained(time.Now()).start(), online)
	}
	if err != nil {
		return fmt.Errorf("purging the hourly counts: %w", err)
	}
	return a.dropExpiredRestores(ctx)
}
