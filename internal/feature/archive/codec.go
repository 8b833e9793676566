package archive

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"

	"github.com/parquet-go/parquet-go"

	"dedupledger/ledger"
)

const (
	groupRows  = 1 << 14 // a look-up reads one row group
	bloomBits  = 8       // per value: about 3 % false positives, among the few row groups that the index leaves
	bufferRows = 64
	nullLength = math.MaxUint32
)

// codec converts between a Parquet file and tuples: rows in PostgreSQL's binary COPY format.
type codec struct {
	schema     *parquet.Schema
	converters []converter // in table order
	leaves     []int       // the Parquet column of each table column
	zstd       *compressor
	encoders   sync.Pool
	// A ledger row's h is stored as null if scope and key yield it, which saves 8 bytes.
	derivesH      bool
	h, scope, key int
}

func newCodec(kind string, columns []column) (*codec, error) {
	zstd, err := newCompressor()
	if err != nil {
		return nil, err
	}
	c := &codec{zstd: zstd, derivesH: kind == kindLedger}
	group := parquet.Group{}
	for _, col := range columns {
		converter, err := col.converter()
		if err != nil {
			return nil, fmt.Errorf("dedup_%s: %w", kind, err)
		}
		group[col.Name] = parquet.Optional(converter.node)
		c.converters = append(c.converters, converter)
	}
	c.schema = parquet.NewSchema(kind, group)
	leaves := leavesOf(c.schema)
	for _, col := range columns {
		c.leaves = append(c.leaves, leaves[col.Name])
	}
	c.h, c.scope, c.key = leaves["h"], leaves["scope"], leaves["key"]
	return c, nil
}

func leavesOf(schema *parquet.Schema) map[string]int {
	leaves := map[string]int{}
	for i, path := range schema.Columns() {
		leaves[path[0]] = i
	}
	return leaves
}

//nolint:gosec // PostgreSQL limits both lengths
func appendTuple(b []byte, values [][]byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(len(values)))
	for _, v := range values {
		if v == nil {
			b = binary.BigEndian.AppendUint32(b, nullLength)
		} else {
			b = append(binary.BigEndian.AppendUint32(b, uint32(len(v))), v...)
		}
	}
	return b
}

func digest(scope, key parquet.Value) int64 {
	return ledger.Key{Scope: string(scope.ByteArray()), Key: string(key.ByteArray())}.Digest()
}

// decode writes a file's tuples to w.
func (c *codec) decode(data []byte, w io.Writer) error {
	f, err := openParquet(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return err
	}
	if len(f.Schema().Columns()) != len(c.leaves) {
		return errors.New("the file's columns differ from the manifest's")
	}
	var tuple []byte
	for _, group := range f.RowGroups() {
		err := eachRow(group, func(row parquet.Row) error {
			tuple = c.appendRow(tuple[:0], row)
			_, err := w.Write(tuple)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

//nolint:gosec // the lengths came from PostgreSQL
func (c *codec) appendRow(b []byte, row parquet.Row) []byte {
	if c.derivesH && row[c.h].IsNull() {
		row[c.h] = parquet.Int64Value(digest(row[c.scope], row[c.key]))
	}
	b = binary.BigEndian.AppendUint16(b, uint16(len(c.leaves)))
	for i, leaf := range c.leaves {
		b = binary.BigEndian.AppendUint32(b, nullLength)
		if start := len(b); !row[leaf].IsNull() {
			b = c.converters[i].append(b, row[leaf])
			binary.BigEndian.PutUint32(b[start-4:], uint32(len(b)-start))
		}
	}
	return b
}

func openParquet(r io.ReaderAt, size int64) (*parquet.File, error) {
	return parquet.OpenFile(r, size, parquet.SkipMagicBytes(true), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
}

// eachRow passes rows that are valid only during the call.
func eachRow(group parquet.RowGroup, do func(parquet.Row) error) error {
	rows := group.Rows()
	defer func() { _ = rows.Close() }()
	buffer := make([]parquet.Row, bufferRows)
	for left := group.NumRows(); left > 0; {
		n, err := rows.ReadRows(buffer)
		if left -= int64(n); err != nil && (left != 0 || !errors.Is(err, io.EOF)) {
			return fmt.Errorf("decoding rows: %w", err)
		}
		for _, row := range buffer[:n] {
			if err := do(row); err != nil {
				return err
			}
		}
	}
	return nil
}
