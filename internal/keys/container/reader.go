package container

import (
	"cmp"
	"sync"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
)

// Reader opens files as one flow does. It knows which wrappers the flow's key version opens, and
// which files are documents. The zero value has the current key version and the built-in types.
type Reader struct {
	version    msgkey.Version
	types      *doctype.Catalog
	isDocument func([]byte) bool // replaces the test by types

	keepsOldPairs func(part int) bool // see WithPairsOfVersion7
}

// NewReader returns the reader of a key version. With nil it knows the built-in types.
func NewReader(version msgkey.Version, types *doctype.Catalog) Reader {
	return Reader{version: version, types: types}
}

// Frozen returns the reader for stored values that no key version names. What it reads must never change.
func Frozen() Reader { return Reader{version: msgkey.Version6} }

// WithDocuments returns a copy that asks is about each file that has none of the formats of package msgkey.
func (r Reader) WithDocuments(is func(file []byte) bool) Reader {
	r.isDocument = is
	return r
}

// Version returns the reader's key version.
func (r Reader) Version() msgkey.Version { return cmp.Or(r.version, msgkey.CurrentVersion()) }

func (r Reader) v7() bool { return r.Version() >= msgkey.Version7 }

func (r Reader) v8() bool { return r.Version() >= msgkey.Version8 }

// builtinTypes has a catalog for each key version that has types.
var builtinTypes = sync.OnceValue(func() (all []*doctype.Catalog) {
	for v := msgkey.Version6; v <= msgkey.CurrentVersion(); v++ {
		all = append(all, doctype.NewCatalogAt(v, nil))
	}
	return all
})

// Types returns the declared and built-in types. It is never nil.
func (r Reader) Types() *doctype.Catalog {
	if r.types != nil {
		return r.types
	}
	return builtinTypes()[max(r.Version()-msgkey.Version6, 0)]
}

// ReadType returns the document of a type that a value is, or nil.
func (r Reader) ReadType(value []byte) *doctype.Document {
	if d := r.Types().Read(value); d != nil && d.Lacks == "" {
		return d
	}
	return nil
}

// IsDocument reports whether a file would have a key of its own, were it complete.
func (r Reader) IsDocument(value []byte) bool {
	switch {
	case IsDocument(value):
		return true
	case r.isDocument != nil:
		return r.isDocument(value)
	}
	return r.ReadType(value) != nil
}
