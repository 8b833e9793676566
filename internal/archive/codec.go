package archive

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"

	"dedupledger/ledger"
)

const (
	groupRows  = 1 << 14 // a look-up reads one row group
	bloomBits  = 10      // per value: about 1 % false positives
	bufferRows = 64
	nullLength = math.MaxUint32
)

// codec converts between a Parquet file and tuples: rows in PostgreSQL's binary COPY format.
type codec struct {
	schema     *parquet.Schema
	converters []converter // in table order
	leaves     []int       // the Parquet column of each table column
	zstd       zstd.Codec
	// A ledger row's h is stored as null if scope and key yield it, which saves 8 bytes.
	derivesH      bool
	h, scope, key int
}

func newCodec(kind string, columns []column) (*codec, error) {
	c := &codec{zstd: zstd.Codec{Level: zstd.SpeedFastest}, derivesH: kind == kindLedger}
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

func (c *codec) digest(row parquet.Row) int64 {
	return ledger.Key{Scope: string(row[c.scope].ByteArray()), Key: string(row[c.key].ByteArray())}.Digest()
}

// encode is deterministic: equal tuples give equal files.
func (c *codec) encode(tuples []byte) ([]byte, error) {
	out := bytes.NewBuffer(make([]byte, 0, len(tuples)/4))
	w := parquet.NewWriter(out, c.schema, parquet.Compression(&c.zstd), parquet.MaxRowsPerRowGroup(groupRows),
		parquet.PageBufferSize(min(max(len(tuples)/6, 1<<10), 64<<10)), parquet.WriteBufferSize(0), parquet.DataPageStatistics(false),
		parquet.BloomFilters(parquet.SplitBlockFilter(bloomBits, "key"), parquet.SplitBlockFilter(bloomBits, "payload_sha256")))
	rows := make([]parquet.Row, bufferRows)
	for len(tuples) > 0 {
		n := 0
		for ; n < len(rows) && len(tuples) > 0; n++ {
			if rows[n] == nil {
				rows[n] = make(parquet.Row, len(c.leaves))
			}
			tuples = c.parseTuple(rows[n], tuples)
		}
		if _, err := w.WriteRows(rows[:n]); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return out.Bytes(), err
}

func (c *codec) parseTuple(row parquet.Row, b []byte) (rest []byte) {
	b = b[2:]
	for i, leaf := range c.leaves {
		n := binary.BigEndian.Uint32(b)
		if b = b[4:]; n == nullLength {
			row[leaf] = parquet.NullValue().Level(0, 0, leaf)
		} else {
			row[leaf], b = c.converters[i].value(b[:n]).Level(0, 1, leaf), b[n:]
		}
	}
	if c.derivesH && row[c.h].Int64() == c.digest(row) {
		row[c.h] = parquet.NullValue().Level(0, 0, c.h)
	}
	return b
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
		row[c.h] = parquet.Int64Value(c.digest(row))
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
