package archive

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"dedupledger/internal/archive/store"
	"dedupledger/topics"
)

// formatVersion changes when an older program would misread the archive.
const formatVersion = 1

// Kinds of file. Except for the index, each holds rows of the table dedup_KIND.
const (
	kindLedger   = "ledger"
	kindSighting = "sighting"
	kindAction   = "action"
	kindHour     = "hour" // only in a tenant's export
	kindIndex    = "index"
)

// Prefixes of the object names.
const (
	DataPrefix     = "tenant="
	IndexPrefix    = "index/"
	ManifestPrefix = "manifests/"
)

// noTenant holds the rows whose scope is missing or unreadable.
const noTenant = "@none"

var (
	errChanged   = errors.New("the content does not match its SHA-256")
	sha256Hex    = regexp.MustCompile(`^[0-9a-f]{64}$`)
	manifestPath = regexp.MustCompile(`^` + ManifestPrefix + `\d{8}\.json$`)
)

// manifest records the export of a month or the erasure of a tenant.
type manifest struct {
	Format    int       `json:"format"`
	Ledger    string    `json:"ledger"`
	Sequence  int       `json:"sequence"`
	Previous  string    `json:"previous"`
	CreatedAt time.Time `json:"createdAt"`

	Erased  string              `json:"erased,omitempty"`
	Month   Month               `json:"month,omitempty"`
	Part    int                 `json:"part,omitempty"`
	Rows    map[string]int64    `json:"rows,omitempty"`
	Columns map[string][]column `json:"columns,omitempty"`
	Files   []*file             `json:"files,omitempty"`

	sha256 string
}

// file is named by its content, so a repeated export finds its earlier uploads.
type file struct {
	Kind   string `json:"kind"`
	Tenant string `json:"tenant,omitempty"`
	Rows   int64  `json:"rows"` // of an index: its entries
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
	First  int    `json:"first,omitempty"` // an index covers the files from this position to its own

	tuples [sha256.Size]byte // hash of the rows as PostgreSQL sent them; known only during an export
}

func (f *file) name(m Month) string {
	if f.Kind == kindIndex {
		return fmt.Sprintf("%s%s/%s.idx", IndexPrefix, m, f.SHA256)
	}
	return fmt.Sprintf("%s%s/month=%s/%s-%s.parquet", DataPrefix, f.Tenant, m, f.Kind, f.SHA256)
}

// fetch reads the whole file and checks its hash.
func (f *file) fetch(ctx context.Context, s store.Store, m Month) ([]byte, error) {
	data, err := s.Get(ctx, f.name(m), 0, 0)
	if err == nil && hashOf(data) != f.SHA256 {
		return nil, fmt.Errorf("%s: %w", f.name(m), errChanged)
	}
	return data, err
}

func hashOf(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// CheckTenant refuses anything but the name of one tenant.
func CheckTenant(name string) error {
	if _, err := topics.ParseScope(name + ":flow"); err != nil {
		return fmt.Errorf("tenant %q: write 1 to 40 characters of A-Z a-z 0-9 . _ -", name)
	}
	return nil
}

func manifestName(sequence int) string { return fmt.Sprintf("%s%08d.json", ManifestPrefix, sequence) }

// readManifest requires the hash want, unless it is empty.
func (a *Archive) readManifest(ctx context.Context, sequence int, want string) (*manifest, error) {
	name := manifestName(sequence)
	data, err := a.Store.Get(ctx, name, 0, 0)
	if err != nil {
		return nil, err
	}
	m := &manifest{sha256: hashOf(data)}
	switch err := json.Unmarshal(data, m); {
	case want != "" && m.sha256 != want:
		return nil, fmt.Errorf("%s: %w", name, errChanged)
	case m.Format > formatVersion:
		return nil, fmt.Errorf("%s has format %d, and this program reads format %d: upgrade it", name, m.Format, formatVersion)
	case err != nil || m.Sequence != sequence || !m.valid():
		return nil, fmt.Errorf("%s is malformed or has been renamed", name)
	}
	return m, nil
}

// valid checks the values that become parts of paths and table names.
func (m *manifest) valid() bool {
	if m.Erased != "" {
		return CheckTenant(m.Erased) == nil && m.Month == "" && len(m.Files) == 0
	}
	_, err := ParseMonth(string(m.Month))
	return err == nil && !slices.ContainsFunc(m.Files, func(f *file) bool {
		if f == nil || !sha256Hex.MatchString(f.SHA256) {
			return true
		}
		return f.Kind != kindIndex && (!slices.Contains(monthKinds(), f.Kind) || f.Tenant != noTenant && CheckTenant(f.Tenant) != nil)
	})
}

func monthKinds() []string { return []string{kindLedger, kindSighting, kindAction} }

// chain holds all manifests in order, without their file lists.
type chain []*manifest

// readChain checks each manifest against its successor and the catalog. The first known
// of them are in the catalog.
func (a *Archive) readChain(ctx context.Context) (c chain, known int, err error) {
	hashes, stored, err := a.manifestCounts(ctx)
	if err != nil {
		return nil, 0, err
	}
	known = len(hashes)
	hashes = append(hashes, make([]string, max(0, stored-known))...)
	advance, previous := a.step("reading manifests", int64(len(hashes))), ""
	for i, want := range hashes {
		m, err := a.readManifest(ctx, i+1, want)
		if err != nil {
			return nil, 0, err
		}
		if m.Previous != previous {
			return nil, 0, fmt.Errorf("the chain is broken: %s does not hold its predecessor's hash", manifestName(m.Sequence))
		}
		m.Files, previous = nil, m.sha256
		c = append(c, m)
		advance(1)
	}
	return c, known, nil
}

// current returns the exports of a month (or of all, if empty) that no later one replaces.
func (c chain) current(month Month) chain {
	return slices.DeleteFunc(slices.Clone(c), func(m *manifest) bool {
		return m.Erased != "" || month != "" && m.Month != month ||
			slices.ContainsFunc(c[m.Sequence:], func(later *manifest) bool { return later.Month == m.Month && later.Part == m.Part })
	})
}

// filesOf lists an export's files, except those of tenants erased since.
func (a *Archive) filesOf(ctx context.Context, c chain, m *manifest) ([]*file, error) {
	full, err := a.readManifest(ctx, m.Sequence, m.sha256)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(full.Files, func(f *file) bool {
		return f.Kind != kindIndex && slices.ContainsFunc(c[m.Sequence:], func(later *manifest) bool { return later.Erased == f.Tenant })
	}), nil
}
