package container

import (
	"dedupledger/internal/doctype"
	"dedupledger/internal/payload/split"
)

// These functions serve the callers that have no Reader.

// WithTypes is Reader.IsDocument.
func WithTypes(types *doctype.Catalog) func([]byte) bool { return Reader{types: types}.IsDocument }

// ReadType is Reader.ReadType.
func ReadType(types *doctype.Catalog, value []byte) *doctype.Document {
	return Reader{types: types}.ReadType(value)
}

// Inspect is Reader.Inspect.
func Inspect(value []byte, header split.Lookup, isDocument func([]byte) bool) Contents {
	return Frozen().WithDocuments(isDocument).Inspect(value, header)
}

// Inspect is Reader.InspectOuter.
func (o *Outer) Inspect(isDocument func([]byte) bool) Contents {
	return Frozen().WithDocuments(isDocument).InspectOuter(o)
}

// Cut is Reader.Cut.
func Cut(value []byte, header split.Lookup, lenient bool, isDocument func([]byte) bool) Cutting {
	return Frozen().WithDocuments(isDocument).Cut(value, header, lenient)
}

// Batch is Reader.Batch.
func Batch(value []byte) *split.Batch { return Frozen().Batch(value) }

// Main is Reader.Main.
func Main(value []byte, header split.Lookup) []byte { return Frozen().Main(value, header) }
