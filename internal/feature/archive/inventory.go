package archive

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/feature/archive/store"
)

var recordPath = regexp.MustCompile(`^` + ManifestPrefix + `(custody/)?(\d{8})\.json$`)

// inventory is what PostgreSQL and the store say about the archive at the start of an operation.
type inventory struct {
	*Archive
	self               identity
	owner              owner
	chain              chain    // the catalog's manifests, without their files
	custody            *custody // the record that PostgreSQL pins; empty if custodyErr is set
	custodyErr         error
	manifests, records int // the highest numbers in the store
	rules              []store.Rule
}

// survey judges nothing, and makes two requests.
func (a *Archive) survey(ctx context.Context) (*inventory, error) {
	if a.Store == nil {
		return nil, ErrNoStore
	}
	v := &inventory{Archive: a}
	if err := errors.Join(v.readOwner(ctx), v.readCatalog(ctx)); err != nil {
		return nil, fmt.Errorf("reading the archive catalog: %w", err)
	}
	err := a.Store.Walk(ctx, ManifestPrefix, func(name string, _ int64) {
		if match := recordPath.FindStringSubmatch(name); match != nil {
			highest := &v.manifests
			if match[1] != "" {
				highest = &v.records
			}
			n, _ := strconv.Atoi(match[2])
			*highest = max(*highest, n)
		}
	})
	if err != nil {
		return nil, err
	}
	if v.unused() { // the archive may move freely until it holds something
		v.owner = owner{}
	}
	if v.custody, v.custodyErr = a.readCustody(ctx, v.owner.Custody, v.owner.CustodySHA256); v.custodyErr != nil {
		v.custody = &custody{}
	}
	v.countLost()
	return v, nil
}

func (v *inventory) unused() bool { return len(v.chain)+v.manifests+v.records == 0 }

// countLost counts the manifests that were given up as stored.
func (v *inventory) countLost() {
	for sequence := range v.custody.Amended {
		if v.lost(sequence) {
			v.manifests = max(v.manifests, sequence)
		}
	}
}

func (v *inventory) lost(sequence int) bool { return v.custody.Amended[sequence].Manifest != nil }

// readCatalog leaves the state of a manifest empty if its row is missing.
func (v *inventory) readCatalog(ctx context.Context) error {
	rows, err := collect(ctx, v.Conn, func(r pgx.CollectableRow) (*manifest, error) {
		m := &manifest{}
		return m, r.Scan(&m.Sequence, &m.sha256, &m.Month, &m.Part, &m.state, &m.CreatedAt, &m.RetainUntil)
	}, `select sequence, sha256, coalesce(month, ''), part, state, created_at, coalesce(retain_until, '0001-01-01Z') from dedup_archive order by sequence`)
	v.chain = nil
	for _, m := range rows {
		for len(v.chain) < m.Sequence-1 {
			v.chain = append(v.chain, &manifest{Sequence: len(v.chain) + 1})
		}
		v.chain = append(v.chain, m)
	}
	return err
}

// parts returns a month's exports in these states, oldest first. An empty month selects all.
func (c chain) parts(month Month, states ...string) chain {
	return slices.DeleteFunc(slices.Clone(c), func(m *manifest) bool {
		return month != "" && m.Month != month || !slices.Contains(states, m.state)
	})
}

// current returns the exports that no later one replaces.
func (c chain) current(month Month) chain { return c.parts(month, stateExported, stateArchived) }

func (c chain) months() (all []Month) {
	for _, m := range c {
		all = append(all, m.Month)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// contents returns the export that m stands for, with the files that still count: not
// erased, expired or given up. It needs no other export's manifest.
func (v *inventory) contents(ctx context.Context, m *manifest) (full *manifest, err error) {
	if v.lost(m.Sequence) {
		full = new(*m)
		full.Files, err = v.catalogFiles(ctx, m.Sequence)
	} else {
		full, err = v.readManifest(ctx, m.Sequence, m.sha256)
	}
	if err != nil {
		return nil, err
	}
	erased, known, err := v.erasedSince(ctx, m)
	if err != nil {
		return nil, err
	}
	x := v.custody.Amended[m.Sequence]
	full.byCatalog = !known
	full.state, full.keepUntil, full.all, full.Files = m.state, later(v.keepUntil(m), full.RetainUntil), full.Files, nil
	for _, f := range full.all {
		if rebuilt := x.Indexes[f.ordinal]; rebuilt != nil {
			rebuilt.ordinal, f = f.ordinal, rebuilt
		}
		if !erased(f) && !slices.Contains(x.Lost, f.ordinal) && (!x.Expired || slices.Contains(x.Kept, f.Tenant)) {
			full.Files = append(full.Files, f)
		}
	}
	return full, nil
}

// erasedSince tells which of m's files a later manifest erases. If one of those or the
// custody record is damaged, the catalog tells.
func (v *inventory) erasedSince(ctx context.Context, m *manifest) (erased func(*file) bool, known bool, err error) {
	tenants, known := map[string]bool{}, v.custodyErr == nil
	for _, e := range v.chain[m.Sequence:].parts("", stateErasure) {
		if v.lost(e.Sequence) { // Forget has amended the earlier manifests
			continue
		}
		if e.Erased == "" {
			full, err := v.readManifest(ctx, e.Sequence, e.sha256)
			if gone(err) {
				known = false
				continue
			} else if err != nil {
				return nil, false, err
			}
			e.Erased = full.Erased
		}
		tenants[e.Erased] = true
	}
	if known {
		return func(f *file) bool { return tenants[f.Tenant] }, true, nil
	}
	files, err := v.catalogFiles(ctx, m.Sequence)
	listed := map[int]bool{}
	for _, f := range files {
		listed[f.ordinal] = true
	}
	return func(f *file) bool { return !listed[f.ordinal] }, false, err
}

// gone reports whether an object is missing or damaged, rather than unreachable.
func gone(err error) bool { return errors.Is(err, store.ErrMissing) || errors.Is(err, errChanged) }
