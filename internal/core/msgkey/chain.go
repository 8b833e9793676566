package msgkey

import (
	"fmt"
	"strings"
)

// Names lists the extractors.
func Names() []string {
	names := make([]string, 0, len(extractors))
	for _, x := range extractors {
		names = append(names, x.name)
	}
	return names
}

// Known reports whether name is an extractor of this version.
func Known(name string) bool {
	_, ok := lookUp(name)
	return ok
}

func lookUp(name string) (extractor, bool) {
	for _, x := range extractors {
		if x.name == name {
			return x, true
		}
	}
	return extractor{}, false
}

// UnknownError refuses a chain with a name that is no extractor.
type UnknownError struct{ Name string }

func (e *UnknownError) Error() string {
	return fmt.Sprintf("unknown extractor %q; known: %s", e.Name, strings.Join(Names(), " "))
}

// Chain is a list of extractors, tried in order. It is immutable and safe for
// concurrent use; the zero Chain finds no key.
type Chain struct {
	steps []extractor
	with  *settings
}

// NewChain makes a chain of extractors by their names, with the default
// options. The error is an *UnknownError.
func NewChain(names ...string) (Chain, error) { return Options{}.NewChain(names...) }

// NewChain makes a chain of extractors by their names. The error is an
// *UnknownError or an *OptionError.
func (o Options) NewChain(names ...string) (Chain, error) {
	if o.Version < 0 || o.Version > CurrentVersion() {
		return Chain{}, &OptionError{"Version", fmt.Sprint(o.Version), "no such version"}
	}
	if o.Version == 0 {
		for _, name := range names {
			x, _ := lookUp(name)
			o.Version = max(o.Version, x.since, Version1)
		}
	}
	with, err := o.compile()
	if err != nil {
		return Chain{}, err
	}
	steps := make([]extractor, 0, len(names))
	for _, name := range names {
		x, ok := lookUp(name)
		if !ok {
			return Chain{}, &UnknownError{Name: name}
		}
		if name == JSON && len(with.pointers) == 0 {
			return Chain{}, &OptionError{"JSONPointers", "", "the extractor json needs at least one, as /orderId"}
		}
		if name == XML && with.paths == nil {
			return Chain{}, &OptionError{"XMLPaths", "", "the extractor xml needs at least one, as /Order/Number"}
		}
		if name == Headers && len(with.keyHeaders) == 0 {
			return Chain{}, &OptionError{"KeyHeaders", "", "the extractor headers needs at least one, as event-id"}
		}
		if x.since > o.Version {
			x = extractor{name: name, read: fromNothing}
		}
		steps = append(steps, x)
	}
	return Chain{steps: steps, with: with}, nil
}

// AsAlias returns the chain for finding aliases. There, document follows the table of document
// types. As a primary extractor it cannot, because the classes rely on the envelope's key.
func (c Chain) AsAlias() Chain {
	if c.with != nil {
		with := *c.with
		with.alias, c.with = true, &with
	}
	return c
}

// Extract returns the first key. From version 2, a broken payload ends the chain. Without
// a key it returns the code of the first extractor that recognized its format (a blank
// dedup-key and an empty payload count), or KeyNotFound.
func (c Chain) Extract(m *Message) (Found, Code) {
	f, code := c.extract(m, false)
	if (code == JSONNotJSON || code == CENotJSON) && mayBeNonFinite(m.Value) {
		// Only now, because a record that a later extractor has keyed must keep that key.
		return c.extract(m, true)
	}
	return f, code
}

func (c Chain) extract(m *Message, nonFinite bool) (Found, Code) {
	var p payload
	var cleaned bool
	reason := KeyNotFound
	for i := range c.steps {
		x := &c.steps[i]
		if !cleaned && x.name != Header && x.name != RecordKey && x.name != Headers {
			p = c.with.prepare(m.Value)
			p.nonFinite = nonFinite
			cleaned = true
		}
		f, code, found := x.extract(m, p, c.with)
		if code == "" || found && c.with.endsChain(code, &p) {
			return f, code
		}
		if found && reason == KeyNotFound {
			reason = code
		}
	}
	return Found{}, reason
}

// Attempt is the result of one extractor.
type Attempt struct {
	Extractor string // as named in the chain
	Found     Found  // if Code is ""
	Code      Code   // its own, also where it did not find its format
	// Fields are what the key is made of, in its order; Date is what with_date adds to
	// it, without a Value where there is none.
	Fields []KeyField
	Date   KeyField
}

// Attempts runs every extractor of the chain, for diagnostics. The filter uses Extract.
func (c Chain) Attempts(m *Message) []Attempt {
	if len(c.steps) == 0 {
		return []Attempt{}
	}
	p := c.with.prepare(m.Value)
	p.nonFinite = mayBeNonFinite(m.Value)
	attempts := make([]Attempt, 0, len(c.steps))
	for i := range c.steps {
		f, code, _ := c.steps[i].extract(m, p, c.with)
		a := Attempt{Extractor: c.steps[i].name, Found: f, Code: code}
		if code == "" {
			a.located(m, p, c.with)
		}
		attempts = append(attempts, a)
	}
	return attempts
}

func (x *extractor) extract(m *Message, p payload, with *settings) (Found, Code, bool) {
	switch {
	case x.format == Unknown:
	case p.format == Empty:
		return Found{}, EmptyPayload, true
	case !x.reads(p.format):
		return Found{}, x.absent, false
	case p.utf16:
		return Found{}, x.utf16, true
	}
	f, code, found := x.read(m, p, with)
	if code == "" && f.Extractor == "" {
		f.Extractor = x.name
		if with.v3() && len(f.full)+len("/")+len(f.date) > MaxKey {
			f.Key, f.version = Version3.Shorten(f.full), Version3
		}
	}
	return f, code, found
}

func (x *extractor) reads(f Format) bool { return f == x.format || f != Unknown && f == x.also }

// fromNothing replaces an extractor that the chain's version does not have.
func fromNothing(*Message, payload, *settings) (Found, Code, bool) {
	return Found{}, KeyNotFound, false
}
