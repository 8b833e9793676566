package topics

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Sources of a raw record's scope.
const (
	ScopeFromKey    = "key"    // the record key
	ScopeFromHeader = "header" // the header dedup-scope, or what it is renamed to
	ScopeFromTopic  = "topic"  // the topic's name; see Router.WithFixedScopes
)

// Input says where raw records carry their scope and how producers name the
// headers. The zero value uses the record key and the default names.
type Input struct {
	scopeFrom []string
	names     map[string]string // the filter's name, in lower case -> the sender's
}

// ownHeaders are the filter's own headers of a raw record.
func ownHeaders() []string {
	return []string{HeaderKey, HeaderScope, HeaderSourceService, HeaderAttempt}
}

// NewInput validates topics.scope_from and topics.header_names. It joins a
// NameError for each problem, such as a rename with no effect or one header mapped
// twice. transport lists the headers that key rules read, which may be renamed too.
func NewInput(scopeFrom []string, names map[string]string, transport []string) (Input, error) {
	in := Input{scopeFrom: scopeFrom, names: make(map[string]string, len(names))}
	errs := checkScopeFrom(scopeFrom)
	read := append(ownHeaders(), transport...)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		to, known := names[name], strings.ToLower(name)
		if allowed := in.refuse(known, to, read); allowed != "" {
			errs = append(errs, &NameError{"topics.header_names", name + ": " + to, allowed})
			continue
		}
		in.names[known] = to
	}
	errs = append(errs, in.checkOneToOne()...)
	return in, errors.Join(errs...)
}

func checkScopeFrom(from []string) (errs []error) {
	allowed := fmt.Sprintf("write [%s], [%s], or both in order of precedence; or [%s]", ScopeFromKey, ScopeFromHeader, ScopeFromTopic)
	for i, f := range from {
		switch {
		case f == ScopeFromTopic && len(from) > 1:
			errs = append(errs, &NameError{"topics.scope_from", f, `must stand alone, or a record key could be taken for a scope. ` +
				`To fix the scope of only some topics, list them: topics.scopes: {orders: "default:orders"}`})
		case f != ScopeFromKey && f != ScopeFromHeader && f != ScopeFromTopic || slices.Contains(from[:i], f):
			errs = append(errs, &NameError{"topics.scope_from", f, allowed})
		}
	}
	return errs
}

// refuse returns why a rename is invalid, or "".
func (in Input) refuse(name, to string, read []string) string {
	switch {
	case !slices.Contains(read, name):
		return "the filter does not read this header; the key must be one of " + strings.Join(read, ", ")
	case strings.TrimSpace(to) == "" || strings.TrimSpace(to) != to:
		return "the value must be the producer's header name, without surrounding spaces"
	case Ours(to):
		return "the value must not start with dedup-, which is reserved for the filter"
	case name == HeaderScope && !slices.Contains(in.scopeFrom, ScopeFromHeader):
		return "has no effect unless topics.scope_from includes header"
	default:
		return ""
	}
}

// checkOneToOne rejects a producer header mapped to two of the filter's own
// headers. Transport headers may be shared, as when Message-ID is also the
// explicit key.
func (in Input) checkOneToOne() (errs []error) {
	read := map[string]string{}
	for _, name := range ownHeaders() {
		to := strings.ToLower(in.Name(name))
		if other, taken := read[to]; taken {
			errs = append(errs, &NameError{"topics.header_names", name + ": " + in.Name(name), "is read as " + other + " already; a header can be mapped only once"})
		}
		read[to] = name
	}
	return errs
}

// Name returns the producer's name for a header that the filter reads.
func (in Input) Name(ours string) string {
	if to, ok := in.names[ours]; ok {
		return to
	}
	return ours
}

// Names is Name for a list, which it returns unchanged if no header is renamed.
func (in Input) Names(ours []string) []string {
	if len(in.names) == 0 {
		return ours
	}

	names := make([]string, len(ours))
	for i, name := range ours {
		names[i] = in.Name(name)
	}
	return names
}

// Renames reports whether topics.header_names has a header, in any case.
func (in Input) Renames(name string) bool {
	_, renamed := in.names[strings.ToLower(name)]
	return renamed
}

// Header is like [Last] but applies the configured renames.
func (in Input) Header(headers []kgo.RecordHeader, name string) (value []byte, ok bool) {
	return in.Nth(headers, name, 0)
}

// Nth is like the function [Nth] but applies the configured renames.
func (in Input) Nth(headers []kgo.RecordHeader, name string, back int) (value []byte, ok bool) {
	return Nth(headers, in.Name(name), back)
}

// Scope returns the unparsed scope from the first non-empty source in scope_from,
// or nil. It does not apply to a [Route] with a fixed scope. A malformed value still
// wins: a mistyped key must not fall through to a header meant for something else.
func (in Input) Scope(rec *kgo.Record) []byte {
	if len(in.scopeFrom) == 0 {
		return rec.Key
	}
	for _, from := range in.scopeFrom {
		var text []byte
		switch from {
		case ScopeFromKey:
			text = rec.Key
		case ScopeFromHeader:
			text, _ = in.Header(rec.Headers, HeaderScope)
		}
		if len(text) > 0 {
			return text
		}
	}
	return nil
}

// SourceService is like the function [SourceService] but applies the configured
// renames.
func (in Input) SourceService(headers []kgo.RecordHeader) string {
	value, _ := in.Header(headers, HeaderSourceService)
	return sourceText(value)
}
