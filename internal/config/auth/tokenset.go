package auth

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/base/setting/yamlfile"
)

const (
	// maxTokens bounds a lookup, which compares every entry.
	maxTokens = 1000
	maxFile   = 1 << 20
)

// Lookup errors. API callers get the same response for both.
var (
	ErrUnknown = errors.New("no such token")
	ErrExpired = errors.New("the token has expired")
)

// TokenSet is an immutable snapshot of the tokens file.
type TokenSet struct{ entries []entry }

// Read loads a tokens file. The error is a setting.Problems that lists every mistake.
func Read(name string) (*TokenSet, error) {
	_, tokenSet, err := read(name)
	return tokenSet, err
}

func read(name string) (text []byte, tokenSet *TokenSet, err error) {
	if text, err = yamlfile.Read(name, maxFile); err != nil {
		f := yamlfile.File{Name: name}
		f.Fail(err.Error())
		return nil, nil, f.Problems
	}
	tokenSet, err = parse(name, text)
	return text, tokenSet, err
}

// parse parses text; name appears in errors.
func parse(name string, text []byte) (*TokenSet, error) {
	f := reader{Name: name}
	if top := f.Top(text); top != nil {
		f.top(top)
	}
	if len(f.Problems) == 0 && len(f.tokenSet.entries) == 0 {
		f.Fail("no tokens; add an entry from dedup token new under tokens:")
	}
	if len(f.Problems) > 0 {
		return nil, f.Problems.Sorted()
	}
	return &f.tokenSet, nil
}

// Find returns the client of a bearer token, or ErrUnknown or ErrExpired. It always
// compares every entry, to avoid a timing leak.
func (b *TokenSet) Find(secret string, now time.Time) (*Client, error) {
	sum := sha256.Sum256([]byte(secret))
	return b.findSum(sum[:], now)
}

func (b *TokenSet) findSum(sum []byte, now time.Time) (*Client, error) {
	found := -1
	for i := range b.entries {
		e := &b.entries[i]
		same := subtle.ConstantTimeCompare(sum, e.sum[:])
		if e.cert != "" || e.user != "" || e.claim.name != "" {
			same = 0
		}
		found = subtle.ConstantTimeSelect(same, i, found)
	}
	return b.client(found, now)
}

// FindCert returns the client for a verified certificate's common name.
func (b *TokenSet) FindCert(commonName string, now time.Time) (*Client, error) {
	if commonName == "" {
		return nil, ErrUnknown
	}
	return b.client(slices.IndexFunc(b.entries, func(e entry) bool { return e.cert == commonName }), now)
}

// findUser returns the client of a user whom a trusted proxy has signed in.
func (b *TokenSet) findUser(user string, now time.Time) (*Client, error) {
	return b.client(slices.IndexFunc(b.entries, func(e entry) bool { return user != "" && e.user == user }), now)
}

func (b *TokenSet) client(i int, now time.Time) (*Client, error) {
	if i < 0 {
		return nil, ErrUnknown
	}
	if e := &b.entries[i]; !e.expired(now) {
		return &e.client, nil
	}
	return nil, ErrExpired
}

// Clients counts the distinct client names.
func (b *TokenSet) Clients() int {
	names := map[string]bool{}
	for i := range b.entries {
		names[b.entries[i].client.Name] = true
	}
	delete(names, "") // of groups and claims
	return len(names)
}

// warnExpired logs a warning for each expired entry.
func (b *TokenSet) warnExpired(log *slog.Logger, now time.Time) {
	for i := range b.entries {
		if e := &b.entries[i]; e.expired(now) {
			log.Warn("a token has expired", "client", e.client.Name, "at", e.at.String(), "expired", e.expires)
		}
	}
}

// reader builds a TokenSet from YAML nodes.
type reader struct {
	yamlfile.File
	tokenSet TokenSet
}

func (f *reader) top(n *yaml.Node) {
	if n.Kind != yaml.MappingNode {
		f.Report(n, "", "not a tokens file; expected tokens: followed by a list of entries")
		return
	}
	for _, e := range f.Pairs(n, "") {
		switch {
		case e.Name != "tokens":
			f.Report(e.Node, e.Name, "unknown key; expected tokens")
		case yamlfile.IsNull(e.Value): // reported later as "no tokens"
		case e.Value.Kind != yaml.SequenceNode:
			f.Report(e.Value, "tokens", "not a list; expected one entry per line: - {name: …, sha256: …, tenants: […], roles: […]}")
		case len(e.Value.Content) > maxTokens:
			f.Report(e.Value, "tokens", fmt.Sprintf("%d entries; at most %d", len(e.Value.Content), maxTokens))
		default:
			f.entries(e.Value)
		}
	}
}

func (f *reader) entries(n *yaml.Node) {
	for i, item := range n.Content {
		path := fmt.Sprintf("tokens[%d]", i)
		item = yamlfile.Resolved(item)
		if item.Kind != yaml.MappingNode {
			f.Report(item, path, "not an entry; expected {name: …, sha256: …, tenants: […], roles: […]}")
			continue
		}
		e := f.entry(item, path)
		f.checkDuplicate(&e, path)
		f.tokenSet.entries = append(f.tokenSet.entries, e)
	}
}

func (f *reader) entry(n *yaml.Node, path string) entry {
	e, before := entry{at: f.Place(n)}, len(f.Problems)
	for _, p := range f.Pairs(n, path) {
		i := slices.IndexFunc(members(), func(m member) bool { return m.name == p.Name })
		if i < 0 {
			f.Report(p.Node, yamlfile.Join(path, p.Name), "unknown key; expected one of "+memberNames())
			continue
		}
		m, w := members()[i], f.Written(p.Value)
		e.set = append(e.set, m.name)
		if err := m.read(&e, w); err != nil {
			problem := setting.Problem{At: w.At, Path: yamlfile.Join(path, m.name), Value: w.Quoted(), Why: err.Error()}
			if m.redact {
				problem.Value = ""
			}
			f.Problems = append(f.Problems, problem)
		}
	}
	if member, why := e.missing(); why != "" && len(f.Problems) == before {
		at := path
		if member != "" {
			at = yamlfile.Join(path, member)
		}
		f.Report(n, at, why)
	}
	return e
}

// checkDuplicate rejects a reused hash, certificate or user, which would make the client ambiguous.
func (f *reader) checkDuplicate(e *entry, path string) {
	for i := range f.tokenSet.entries {
		other := &f.tokenSet.entries[i]
		switch {
		case e.cert != "" && e.cert == other.cert:
			f.Problems = append(f.Problems, setting.Problem{At: e.at, Path: path + ".cert", Why: fmt.Sprintf("already used by tokens[%d]", i)})
		case e.user != "" && e.user == other.user:
			f.Problems = append(f.Problems, setting.Problem{At: e.at, Path: path + ".user", Why: fmt.Sprintf("already used by tokens[%d]", i)})
		case e.cert == "" && other.cert == "" && e.sum != [32]byte{} && e.sum == other.sum:
			f.Problems = append(f.Problems, setting.Problem{At: e.at, Path: path + ".sha256", Why: fmt.Sprintf("already used by tokens[%d]", i)})
		}
	}
}
