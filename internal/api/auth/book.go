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

	"dedupledger/internal/setting"
	"dedupledger/internal/setting/yamlfile"
)

const (
	// maxTokens bounds a look-up, which compares with all of them.
	maxTokens = 1000
	maxFile   = 1 << 20
)

// Why a token is not taken. To the caller both are one answer.
var (
	ErrUnknown = errors.New("no such token")
	ErrExpired = errors.New("the token has expired")
)

// Book is what one state of the tokens file says. It does not change.
type Book struct{ entries []entry }

// Read reads a tokens file. The error is setting.Problems: file, line, member,
// value and what is allowed, all of it at once.
func Read(name string) (*Book, error) {
	_, book, err := read(name)
	return book, err
}

func read(name string) (text []byte, book *Book, err error) {
	if text, err = yamlfile.Read(name, maxFile); err != nil {
		f := yamlfile.File{Name: name}
		f.Fail(err.Error())
		return nil, nil, f.Problems
	}
	book, err = parse(name, text)
	return text, book, err
}

// parse is Read of a text; name is what errors call the file.
func parse(name string, text []byte) (*Book, error) {
	f := reader{File: yamlfile.File{Name: name}}
	if top := f.Top(text); top != nil {
		f.top(top)
	}
	if len(f.Problems) == 0 && len(f.book.entries) == 0 {
		f.Fail("no tokens; write tokens: with one entry or more, as dedup token new prints them")
	}
	if len(f.Problems) > 0 {
		return nil, f.Problems.Sorted()
	}
	return &f.book, nil
}

// Find is the client of a bearer token: ErrUnknown, ErrExpired, or nil. It
// compares with every entry, whichever it finds, so that its time tells nothing of
// the tokens.
func (b *Book) Find(secret string, now time.Time) (*Client, error) {
	sum := sha256.Sum256([]byte(secret))
	found := -1
	for i := range b.entries {
		e := &b.entries[i]
		same := subtle.ConstantTimeCompare(sum[:], e.sum[:])
		if e.cert != "" {
			same = 0
		}
		found = subtle.ConstantTimeSelect(same, i, found)
	}
	return b.client(found, now)
}

// FindCert is the client of a verified client certificate, by its common name.
func (b *Book) FindCert(commonName string, now time.Time) (*Client, error) {
	if commonName == "" {
		return nil, ErrUnknown
	}
	return b.client(slices.IndexFunc(b.entries, func(e entry) bool { return e.cert == commonName }), now)
}

func (b *Book) client(i int, now time.Time) (*Client, error) {
	if i < 0 {
		return nil, ErrUnknown
	}
	if e := &b.entries[i]; e.expires.IsZero() || now.Before(e.expires) {
		return &e.client, nil
	}
	return nil, ErrExpired
}

// Clients is how many different clients there are.
func (b *Book) Clients() int {
	names := map[string]bool{}
	for i := range b.entries {
		names[b.entries[i].client.Name] = true
	}
	return len(names)
}

// expired logs which entries are of no use any more.
func (b *Book) expired(log *slog.Logger, now time.Time) {
	for i := range b.entries {
		if e := &b.entries[i]; !e.expires.IsZero() && !now.Before(e.expires) {
			log.Warn("a token has expired", "client", e.client.Name, "at", e.at.String(), "expired", e.expires)
		}
	}
}

// reader takes the nodes apart.
type reader struct {
	yamlfile.File
	book Book
}

func (f *reader) top(n *yaml.Node) {
	if n.Kind != yaml.MappingNode {
		f.Report(n, "", "not a tokens file; write tokens: and below it one entry a line")
		return
	}
	for _, e := range f.Pairs(n, "") {
		switch {
		case e.Name != "tokens":
			f.Report(e.Node, e.Name, "unknown key; known is tokens")
		case yamlfile.IsNull(e.Value): // said as "no tokens"
		case e.Value.Kind != yaml.SequenceNode:
			f.Report(e.Value, "tokens", "not a list; write one entry a line: - {name: …, sha256: …, tenants: […], roles: […]}")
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
			f.Report(item, path, "not an entry; write {name: …, sha256: …, tenants: […], roles: […]}")
			continue
		}
		e := f.entry(item, path)
		f.twice(&e, path)
		f.book.entries = append(f.book.entries, e)
	}
}

func (f *reader) entry(n *yaml.Node, path string) entry {
	e, before := entry{at: f.Place(n)}, len(f.Problems)
	for _, p := range f.Pairs(n, path) {
		i := slices.IndexFunc(members(), func(m member) bool { return m.name == p.Name })
		if i < 0 {
			f.Report(p.Node, yamlfile.Join(path, p.Name), "unknown key; known are "+memberNames())
			continue
		}
		m, w := members()[i], f.Written(p.Value)
		e.set = append(e.set, m.name)
		if err := m.read(&e, w); err != nil {
			problem := setting.Problem{At: w.At, Path: yamlfile.Join(path, m.name), Value: w.Quoted(), Why: err.Error()}
			if m.mute {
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

// twice reports a secret or a certificate that an entry before has: which of them
// a caller is could not be told.
func (f *reader) twice(e *entry, path string) {
	for i := range f.book.entries {
		other := &f.book.entries[i]
		switch {
		case e.cert != "" && e.cert == other.cert:
			f.Problems = append(f.Problems, setting.Problem{At: e.at, Path: path + ".cert", Why: fmt.Sprintf("that of tokens[%d], too", i)})
		case e.cert == "" && other.cert == "" && e.sum != [32]byte{} && e.sum == other.sum:
			f.Problems = append(f.Problems, setting.Problem{At: e.at, Path: path + ".sha256", Why: fmt.Sprintf("that of tokens[%d], too", i)})
		}
	}
}
