package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"dedupledger/internal/feature/archive/store"
)

// Verification is the result of Verify.
type Verification struct {
	Head     string          `json:"head"` // SHA-256 of the newest manifest, which covers all earlier manifests and files
	Months   []VerifiedMonth `json:"months"`
	Erased   []string        `json:"erased"`   // tenants
	Problems []string        `json:"problems"` // empty if everything was read and is intact
}

// VerifiedMonth counts an export's files by result.
type VerifiedMonth struct {
	Month   Month `json:"month"`
	Intact  int   `json:"intact"`
	Damaged int   `json:"damaged"` // changed, swapped or missing
	Frozen  int   `json:"frozen"`
	Expired int   `json:"expired"` // past its retention, and missing or removed by Expire

	Unlocked  int `json:"unlocked"`  // intact, but not protected until the retention ends
	Forgotten int `json:"forgotten"` // given up with Forget
}

const adviceRepair = "run `dedup archive repair`"

// Verify checks the manifest chain, the catalog and the files of a month, or of all months
// if it is empty. The chain must contain each of the heads. Verify writes nothing.
func (a *Archive) Verify(ctx context.Context, month Month, heads ...string) (*Verification, error) {
	v, err := a.survey(ctx)
	if err != nil {
		return nil, err
	}
	c, err := v.readChain(ctx)
	if err != nil {
		return nil, adviseOnLoss(err)
	}
	r := &Verification{Head: c.hash(len(c)), Months: []VerifiedMonth{}, Erased: []string{}, Problems: []string{}}
	if err := v.verifyChain(ctx, c, heads, r); err != nil {
		return nil, err
	}
	if month != "" && len(c.current(month)) == 0 {
		return nil, notArchived(month)
	}
	// Unknown manifests neither replace nor erase anything.
	for i, entry := range v.chain {
		if c[i].RetainUntil = entry.RetainUntil; c[i].state == stateReplaced && entry.state != "" {
			c[i].state = entry.state
		}
	}
	v.chain = c[:len(v.chain)]
	for _, m := range v.chain.current(month) {
		if err := v.verifyExport(ctx, m, r); err != nil {
			return nil, err
		}
	}
	slices.Sort(r.Problems)
	return r, nil
}

func (r *Verification) problem(format string, args ...any) {
	r.Problems = append(r.Problems, fmt.Sprintf(format, args...))
}

func frozenProblem(m Month) string {
	return fmt.Sprintf("%s is in Glacier and was not verified: thaw it with `dedup archive restore --month %[1]s`", m)
}

// SkipFrozen accepts that files in Glacier exist but were not read, and returns their number.
func (r *Verification) SkipFrozen() (files int) {
	for _, m := range r.Months {
		files += m.Frozen
		r.Problems = slices.DeleteFunc(r.Problems, func(p string) bool { return p == frozenProblem(m.Month) })
	}
	return files
}

func (v *inventory) verifyChain(ctx context.Context, c chain, heads []string, r *Verification) error {
	online, err := v.onlineMonths(ctx)
	if err != nil {
		return err
	}
	for _, head := range heads {
		if !slices.ContainsFunc(c, func(m *manifest) bool { return m.sha256 == head }) {
			r.problem("no manifest has the saved head %s: the chain was rewritten or cut short", head)
		}
	}
	if v.custodyErr != nil {
		r.problem("%v", adviseOnLoss(v.custodyErr))
	}
	if err := v.checkRecords(ctx); errors.Is(err, ErrNotOwner) {
		r.problem("%v", err)
	} else if err != nil {
		return err
	}
	for i, m := range c {
		if m.Erased != "" {
			r.Erased = append(r.Erased, m.Erased)
		}
		if m.state == stateExported && !slices.Contains(online, m.Month) {
			m.state = stateArchived
		}
		name := manifestName(m.Sequence)
		switch {
		case v.chain.hash(m.Sequence) == "":
			r.problem("%s is unknown to PostgreSQL and was not verified; if a run was interrupted, the next one records it", name)
		case len(c) == len(v.chain) && !m.sameEntry(v.chain[i]):
			r.problem("the catalog's entry for %s is wrong: %s", name, adviceRepair)
		}
		if !v.lost(m.Sequence) && !m.hold.Covers(v.promisedLock(m, true)) {
			r.problem("%s lacks its Object Lock: %s", name, adviceRepair)
		}
		if err := checkExpiry(name, m.hold, time.Time{}); err != nil {
			r.problem("%v", err)
		}
	}
	return nil
}

func notArchived(m Month) error {
	return fmt.Errorf("%s is not in the archive: see `dedup archive list`", m)
}

// expired reports whether err is about a file that a lifecycle rule may have deleted.
func expired(keepUntil time.Time, err error) bool {
	return errors.Is(err, store.ErrMissing) && time.Now().After(keepUntil)
}

func (v *inventory) verifyExport(ctx context.Context, m *manifest, r *Verification) error {
	m, err := v.contents(ctx, m)
	if err != nil {
		return err
	}
	if same, err := v.catalogMatches(ctx, m); err != nil {
		return err
	} else if !same {
		r.problem("the catalog does not list the files of %s, so searches can miss rows: %s", manifestName(m.Sequence), adviceRepair)
	}
	x := v.custody.Amended[m.Sequence]
	result := VerifiedMonth{Month: m.Month, Forgotten: len(x.Lost)}
	if x.Expired {
		result.Expired = len(m.all) - len(m.Files) - len(x.Lost)
	}
	var mu sync.Mutex
	var unprotected error
	err = v.each(ctx, string(m.Month)+": verifying files", len(m.Files), func(ctx context.Context, i int) error {
		f := m.Files[i]
		_, h, err := f.fetch(ctx, v.Store, m.Month)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			return r.count(&result, m, f, err)
		}
		result.Intact++
		if err := v.checkProtected(m, f, h); err != nil {
			result.Unlocked, unprotected = result.Unlocked+1, err
		}
		return nil
	})
	if result.Frozen > 0 {
		r.problem("%s", frozenProblem(m.Month))
	}
	if unprotected != nil {
		r.problem("%d files of %s are not protected; for example, %v", result.Unlocked, m.Month, unprotected)
	}
	r.Months = append(r.Months, result)
	return err
}

// count notes a file that could not be read, and returns any error that says nothing about it.
func (r *Verification) count(result *VerifiedMonth, m *manifest, f *file, err error) error {
	switch {
	case errors.Is(err, store.ErrFrozen):
		result.Frozen++
	case expired(m.keepUntil, err):
		result.Expired++
	case !gone(err):
		return err
	case f.Kind == kindIndex:
		result.Damaged++
		r.problem("%v; %s", err, adviceRepair)
	default:
		result.Damaged++
		r.problem("%v", adviseOnLoss(err))
	}
	return nil
}

func (v *inventory) checkProtected(m *manifest, f *file, h store.Hold) error {
	if mode, until := v.promisedLock(m, false); !h.Covers(mode, until) {
		return fmt.Errorf("%s shows no Object Lock until %s: allow s3:GetObjectRetention, or %s", f.name(m.Month), until.Format(time.DateOnly), adviceRepair)
	}
	return checkExpiry(f.name(m.Month), h, m.keepUntil)
}
