package topics

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

// TenantSource says where the records of a raw topic have their tenant: header:NAME, a JSON pointer,
// TenantRecordKey or TenantNone.
type TenantSource string

// The sources without a name.
const (
	TenantRecordKey TenantSource = "record-key"
	TenantNone      TenantSource = "none" // all records belong to DefaultTenant
)

// TenantForms lists the sources for help texts and errors.
const TenantForms = "header:NAME, a JSON pointer such as /tenant, record-key or none"

const tenantHeader = "header:"

// ParseTenantSource returns the one spelling of a source.
func ParseTenantSource(text string) (TenantSource, error) {
	text = strings.TrimSpace(text)
	word := TenantSource(strings.ToLower(text))
	switch {
	case word == TenantRecordKey, word == TenantNone:
		return word, nil
	case strings.Contains(text, ","):
		return "", errors.New("name one place: " + TenantForms)
	case strings.HasPrefix(string(word), tenantHeader):
		return parseTenantHeader(strings.TrimSpace(text[len(tenantHeader):]))
	case len(text) > 1 && text[0] == '/':
		return TenantSource(text), checkPointer(text)
	}
	return "", errors.New("say where the records have their tenant: " + TenantForms)
}

func checkPointer(text string) error {
	if !jsontext.Pointer(text).IsValid() {
		return errors.New("write ~ as ~0 and / as ~1 in a name")
	}
	return nil
}

func parseTenantHeader(name string) (TenantSource, error) {
	switch {
	case name == "":
		return "", errors.New("name the header, as in header:tenant-id")
	case Ours(name):
		return "", errors.New("the header must not start with dedup-, which is reserved for the filter")
	}
	return TenantSource(tenantHeader + name), nil
}

// Header returns the name of the header, if the source is one.
func (s TenantSource) Header() (name string, is bool) {
	return strings.CutPrefix(string(s), tenantHeader)
}

// InValue reports whether the source is a JSON pointer.
func (s TenantSource) InValue() bool { return strings.HasPrefix(string(s), "/") }

// TenantName returns the tenant that a record's value stands for. A value that is no valid name, or
// that starts with _, gets _ and 32 hex digits of its SHA-256. Ledger scopes depend on the result, so
// it must never change.
func TenantName(value []byte) string { return string(AppendTenantName(nil, value)) }

// AppendTenantName appends the result of TenantName.
func AppendTenantName(dst, value []byte) []byte {
	fits := len(value) > 0 && len(value) <= maxScopePart && value[0] != '_'
	if fits && !slices.ContainsFunc(value, func(c byte) bool { return !scopeByte(c) }) {
		return append(dst, value...)
	}
	sum := sha256.Sum256(value)
	return hex.AppendEncode(append(dst, '_'), sum[:16])
}

// Entry is the part of an entry of topics.ids that decides a topic's route.
type Entry struct {
	Tenant TenantSource // if set, the entry selects its topic
	Flow   string       // set with Tenant
	Clean  string       // "" leaves the name to topics.clean
}

// Entries are by raw topic. They are read-only.
type Entries map[string]Entry

// WithEntries returns a Router with these entries in place of its own. Route fails for a topic whose
// entry cannot be used.
func (r *Router) WithEntries(entries Entries) *Router {
	with := *r
	with.routes = new(routeCache)
	with.entries = entries
	with.follower = nil
	return &with
}

// follower holds the Router for the entries that its source has returned last.
type follower struct {
	source func() *Entries

	mu   sync.Mutex
	from *Entries
	now  *Router
}

// Following returns a Router that uses the entries of source at each call. source must return the
// same pointer until they may have changed.
func (r *Router) Following(source func() *Entries) *Router {
	with := *r
	with.follower = &follower{source: source, now: r.Now()}
	return &with
}

// Now returns a Router that keeps the present entries. It returns the same one until they change.
func (r *Router) Now() *Router {
	if r == nil || r.follower == nil {
		return r
	}
	f := r.follower
	f.mu.Lock()
	defer f.mu.Unlock()

	entries := f.source()
	if entries != f.from && !maps.Equal(*entries, f.now.entries) {
		f.now = f.now.WithEntries(*entries)
	}
	f.from = entries
	return f.now
}

// selects reports whether topics.scopes or an entry's tenant makes a topic a raw one.
func (r *Router) selects(topic string) bool {
	_, hasScope := r.fixed.listed[topic]
	return hasScope || r.entries[topic].Tenant != ""
}

// listedIn names the setting that selects a topic of Listed.
func (r *Router) listedIn(topic string) string {
	if _, hasScope := r.fixed.listed[topic]; hasScope {
		return "topics.scopes"
	}
	return "topics.ids"
}

// isDefaultClean reports whether a topic of Listed has this clean topic, and no entry asks for it.
func (r *Router) isDefaultClean(clean string) bool {
	for _, e := range r.Now().entries {
		if e.Clean == clean {
			return false
		}
	}
	return slices.ContainsFunc(r.Listed(), func(raw string) bool {
		name, _ := r.Clean(raw) // "" if it has no route
		return name == clean
	})
}

// applyEntry completes a route whose names come from the templates.
func (r *Router) applyEntry(t *Route) error {
	e, listed := r.entries[t.Raw]
	if !listed {
		return nil
	}
	if e.Tenant != "" && r.isReserved(t.Raw, KindClean) {
		return fmt.Errorf("%q can be an output or intake topic, so the filter would read its own output; "+
			"rename the outputs, as with topics.clean: %w", t.Raw, ErrRoute)
	}
	if e.Clean != "" && (r.IsRaw(e.Clean) || r.isReserved(e.Clean, KindDuplicates)) {
		return fmt.Errorf("the clean topic %q of %q is a raw, intake, duplicates, dead-letter or operator topic: %w", e.Clean, t.Raw, ErrRoute)
	}

	if e.Clean != "" {
		t.Clean = e.Clean
	}
	t.TenantFrom = e.Tenant
	t.Flow = e.Flow
	if e.Tenant.InValue() {
		return checkPointer(string(e.Tenant))
	}
	return nil
}

// isReserved reports whether a name is that of an internal topic, an intake topic, or an output of
// the given kind or a later one.
func (r *Router) isReserved(topic string, from Kind) bool {
	return r.IsInternal(topic) || r.RawOf(topic) != "" || r.templateKind(topic) >= from
}

// NamesScope reports whether each record of the raw topic names its tenant:flow, as topics.scope_from says.
func (t *Route) NamesScope() bool { return !t.Fixed() && t.TenantFrom == "" }
