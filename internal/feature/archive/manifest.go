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

	"dedupledger/internal/feature/archive/store"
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
	errChanged = errors.New("the content does not match its SHA-256")
	sha256Hex  = regexp.MustCompile(`^[0-9a-f]{64}$`)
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

	RetainUntil time.Time `json:"retainUntil,omitzero"`
	Lock        string    `json:"lock,omitempty"`     // Object Lock mode
	Detached    bool      `json:"detached,omitempty"` // its rows leave PostgreSQL although the month stays

	sha256    string
	hold      store.Hold
	state     string    // in the catalog
	keepUntil time.Time // the longest retention that applies
	byCatalog bool      // a damaged record left only the catalog to say which files count
	all       []*file   // including those that no longer count
}

// file is named by its content, so a repeated export finds its earlier uploads.
type file struct {
	Kind   string `json:"kind"`
	Tenant string `json:"tenant,omitempty"`
	Rows   int64  `json:"rows"` // of an index: its entries
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
	First  int    `json:"first,omitempty"` // an index covers the files from this position to its own

	ordinal int               // position in the manifest
	tuples  [sha256.Size]byte // hash of the rows as PostgreSQL sent them; known only during an export
}

func (f *file) name(m Month) string {
	if f.Kind == kindIndex {
		return fmt.Sprintf("%s%s/%s.idx", IndexPrefix, m, f.SHA256)
	}
	return fmt.Sprintf("%s%s/month=%s/%s-%s.parquet", DataPrefix, f.Tenant, m, f.Kind, f.SHA256)
}

// fetch reads the whole file and checks its hash.
func (f *file) fetch(ctx context.Context, s store.Store, m Month) ([]byte, store.Hold, error) {
	data, h, err := s.Read(ctx, f.name(m))
	if err == nil && hashOf(data) != f.SHA256 {
		return nil, h, fmt.Errorf("%s: %w", f.name(m), errChanged)
	}
	return data, h, err
}

// folderOf returns the tenant under which a scope's prefix is stored.
func folderOf(tenant string) string {
	if CheckTenant(tenant) != nil {
		return noTenant
	}
	return tenant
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
	return readManifest(ctx, a.Store, sequence, want)
}

func readManifest(ctx context.Context, s store.Store, sequence int, want string) (*manifest, error) {
	name := manifestName(sequence)
	data, h, err := s.Read(ctx, name)
	if err != nil {
		return nil, err
	}
	m := &manifest{sha256: hashOf(data), hold: h}
	err = json.Unmarshal(data, m)
	if err := checkRecord(name, m.sha256, want, m.Format, err == nil && m.Sequence == sequence && m.valid()); err != nil {
		return nil, err
	}
	for i, f := range m.Files {
		f.ordinal = i
	}
	return m, nil
}

// checkRecord judges a manifest or custody record that has been read.
func checkRecord(name, hash, want string, format int, valid bool) error {
	switch {
	case want != "" && hash != want:
		return fmt.Errorf("%s: %w", name, errChanged)
	case format > formatVersion:
		return fmt.Errorf("%s has format %d, and this program reads format %d: upgrade it", name, format, formatVersion)
	case !valid:
		return fmt.Errorf("%s is malformed or has been renamed", name)
	}
	return nil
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

// chain holds manifests, oldest first.
type chain []*manifest

// hash returns a manifest's hash from a whole chain, or "" if it lacks the manifest.
func (c chain) hash(sequence int) string {
	if sequence < 1 || sequence > len(c) {
		return ""
	}
	return c[sequence-1].sha256
}

func (m *manifest) sameEntry(other *manifest) bool {
	return m.Month == other.Month && m.Part == other.Part && m.state == other.state
}

// readChain returns all stored manifests without their files, in the states that follow from
// their order and from the months that the catalog knows as dropped. It checks each manifest
// against its predecessor and the catalog.
func (v *inventory) readChain(ctx context.Context) (c chain, err error) {
	total := max(v.manifests, len(v.chain))
	advance := v.step("reading manifests", int64(total))
	for n := 1; n <= total; n++ {
		m := &manifest{Sequence: n, Previous: c.hash(n - 1)}
		if lost := v.custody.Amended[n].Manifest; lost != nil {
			m.sha256, m.Month, m.Part = lost.SHA256, lost.Month, lost.Part
		} else if m, err = v.readManifest(ctx, n, v.chain.hash(n)); err != nil {
			return nil, err
		}
		if m.Previous != c.hash(n-1) {
			return nil, fmt.Errorf("the chain is broken: %s does not hold its predecessor's hash", manifestName(n))
		}
		if m.Files, m.state = nil, m.firstState(); m.Month != "" && n <= len(v.chain) && v.chain[n-1].state == stateArchived {
			m.state = stateArchived
		}
		if err := v.supersede(c, m); err != nil {
			return nil, err
		}
		c = append(c, m)
		advance(1)
	}
	return c, nil
}

// supersede marks the export in c that m replaces. A dropped month is never replaced.
func (v *inventory) supersede(c chain, m *manifest) error {
	if m.Month == "" {
		return nil
	}
	for _, earlier := range c.current(m.Month) {
		if earlier.Part != m.Part {
			continue
		}
		if earlier.state == stateArchived && v.chain.hash(m.Sequence) == "" {
			return fmt.Errorf("%s is unknown to PostgreSQL and would replace the only copy of %s: remove that file", manifestName(m.Sequence), m.Month)
		}
		earlier.state = stateReplaced
	}
	return nil
}
