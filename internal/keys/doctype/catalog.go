package doctype

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"dedupledger/internal/core/msgkey"
)

// maxStart bounds starts_with.
const maxStart = 500

// Catalog has the types of one flow, indexed so that their number does not slow a file. It is
// safe for concurrent use.
type Catalog struct {
	version msgkey.Version
	types   []*Type // in order of precedence
	byName  map[string]*Type
	nacha   *Type // nil before key version 7, and if a declared type has its name

	byRoot map[string]*rootTypes

	jsonPaths   *pathTree
	byCondition map[string][]int // the JSON types, each under its rarest member

	byStart      map[string]*Type
	startLengths []int // ascending
}

// rootTypes are the XML types with one root.
type rootTypes struct {
	byNamespace, byFamily map[string]*Type
	other                 *Type
}

// NewCatalog is NewCatalogAt for the current key version.
func NewCatalog(declared []*Type) *Catalog { return NewCatalogAt(msgkey.CurrentVersion(), declared) }

// NewCatalogAt indexes the declared types, and the built-in ones whose names they do not take.
func NewCatalogAt(v msgkey.Version, declared []*Type) *Catalog {
	c := &Catalog{
		version: v,
		byName:  map[string]*Type{}, byRoot: map[string]*rootTypes{}, byStart: map[string]*Type{},
		jsonPaths: &pathTree{}, byCondition: map[string][]int{},
	}
	for _, t := range slices.Concat(declared, BuiltinAt(v), []*Type{idocInvoice}) {
		if c.byName[t.Name] == nil {
			c.byName[t.Name] = t
			c.types = append(c.types, t)
			c.indexXML(t)
			c.indexStarts(t)
			if t.isNACHA() {
				c.nacha = t
			}
		}
	}
	c.indexJSON()
	return c
}

// Named returns a type, or nil.
func (c *Catalog) Named(name string) *Type { return c.byName[name] }

func (c *Catalog) indexXML(t *Type) {
	for _, root := range t.roots {
		if c.byRoot[root] == nil {
			c.byRoot[root] = &rootTypes{byNamespace: map[string]*Type{}, byFamily: map[string]*Type{}}
		}

		of := c.byRoot[root]
		if t.namespaces == nil {
			of.other = cmp.Or(of.other, t)
		}
		for _, namespace := range t.namespaces {
			family := familyOf(namespace)
			of.byNamespace[namespace] = cmp.Or(of.byNamespace[namespace], t)
			of.byFamily[family] = cmp.Or(of.byFamily[family], t)
		}
	}
}

func (c *Catalog) indexStarts(t *Type) {
	for _, start := range t.starts {
		c.byStart[start] = cmp.Or(c.byStart[start], t)
		if at, found := slices.BinarySearch(c.startLengths, len(start)); !found {
			c.startLengths = slices.Insert(c.startLengths, at, len(start))
		}
	}
}

func (c *Catalog) indexJSON() {
	uses := map[string]int{}
	for _, t := range c.types {
		for _, condition := range t.members {
			uses[condition]++
		}
	}

	for i, t := range c.types {
		if t.members != nil {
			rarest := slices.MinFunc(t.members, func(a, b string) int { return uses[a] - uses[b] })
			c.byCondition[rarest] = append(c.byCondition[rarest], i)
			t.addPathsTo(c.jsonPaths)
		}
	}
}

func (c *Catalog) xmlType(root, namespace []byte) *Type {
	of := c.byRoot[string(root)]
	if of == nil {
		return nil
	}
	if t := of.byNamespace[string(namespace)]; t != nil {
		return t
	}
	return cmp.Or(of.byFamily[familyOf(string(namespace))], of.other)
}

// jsonType returns the first type whose members were all found.
func (c *Catalog) jsonType(found values) *Type {
	first := len(c.types)
	for condition := range found {
		for _, i := range c.byCondition[condition] {
			if i < first && !slices.ContainsFunc(c.types[i].members, found.lacks) {
				first = i
			}
		}
	}

	if first == len(c.types) {
		return nil
	}
	return c.types[first]
}

// textType returns the type with the longest start that the file has.
func (c *Catalog) textType(value []byte) *Type {
	if len(c.startLengths) == 0 {
		return nil
	}

	enough := 2*c.startLengths[len(c.startLengths)-1] + utf8.UTFMax // also in UTF-16
	head := withoutBOM(value[:min(len(value), enough)])
	t := c.longestStart(head)
	if t == nil && !utf8.Valid(head) {
		head, _ = charmap.Windows1252.NewDecoder().Bytes(head) // it replaces what it cannot read
		t = c.longestStart(head)
	}
	return t
}

func (c *Catalog) longestStart(head []byte) *Type {
	for _, n := range slices.Backward(c.startLengths) {
		if t := c.byStart[string(head[:min(n, len(head))])]; t != nil {
			return t
		}
	}
	return nil
}

// withoutBOM drops a byte order mark, and converts the UTF-16 that it may announce.
func withoutBOM(text []byte) []byte {
	if bytes.HasPrefix(text, []byte("\xFF\xFE")) || bytes.HasPrefix(text, []byte("\xFE\xFF")) {
		text, _ = unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder().Bytes(text) // it replaces what it cannot read
	}
	return bytes.TrimPrefix(text, []byte("\uFEFF"))
}

// hides reports whether t, if it is declared first, takes every file of o.
func (t *Type) hides(o *Type) bool {
	switch {
	case o.roots != nil:
		return hasAll(t.roots, o.roots) && slices.Equal(t.namespaces, o.namespaces)
	case o.starts != nil:
		return hasAll(t.starts, o.starts)
	}
	return t.members != nil && hasAll(o.members, t.members)
}

// TakesFrom reports whether t can get a file that would otherwise be of type o. first says that t is declared before o.
func (t *Type) TakesFrom(o *Type, first bool) bool {
	switch {
	case t.Name == o.Name:
		return true
	case o.isNACHA():
		return slices.ContainsFunc(t.starts, mayStartNACHA)
	case t.members != nil:
		return first && o.members != nil
	case t.starts != nil:
		return anyPair(t.starts, o.starts, strings.HasPrefix)
	case !anyPair(t.roots, o.roots, func(a, b string) bool { return a == b }):
		return false
	case o.namespaces == nil:
		return true
	}
	return anyPair(t.namespaces, o.namespaces, func(a, b string) bool { return familyOf(a) == familyOf(b) })
}

func hasAll(list, items []string) bool {
	return !slices.ContainsFunc(items, func(item string) bool { return !slices.Contains(list, item) })
}

func anyPair(as, bs []string, test func(a, b string) bool) bool {
	return slices.ContainsFunc(as, func(a string) bool {
		return slices.ContainsFunc(bs, func(b string) bool { return test(a, b) })
	})
}
