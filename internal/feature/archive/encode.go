package archive

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// encoder is reused, because setting up a writer costs more than a small tenant's rows.
type encoder struct {
	*codec
	writer  *parquet.Writer             //nolint:staticcheck // GenericWriter adds 700 kB of unused code to the image
	columns [][bufferRows]parquet.Value // by Parquet column
}

// encode needs at least one tuple. It is deterministic: equal tuples give equal files.
func (c *codec) encode(tuples []byte) ([]byte, error) {
	e, ok := c.encoders.Get().(*encoder)
	if !ok {
		e = c.newEncoder()
	}
	data, err := e.writeFile(tuples)
	if err == nil {
		clear(e.columns) // they point into tuples
		e.writer.Reset(nil)
		c.encoders.Put(e)
	}
	return data, err
}

func (c *codec) newEncoder() *encoder {
	w := parquet.NewWriter(nil, c.schema, parquet.Compression(c.zstd), parquet.WriteBufferSize(0),
		parquet.DataPageStatistics(false), parquet.SkipPageBounds("payload_sha256"), parquet.SkipPageBounds("canonical_sha256"),
		parquet.BloomFilters(parquet.SplitBlockFilter(bloomBits, "key"), parquet.SplitBlockFilter(bloomBits, "payload_sha256")))
	return &encoder{c, w, make([][bufferRows]parquet.Value, len(c.leaves))}
}

func (e *encoder) writeFile(tuples []byte) (_ []byte, err error) {
	out := bytes.NewBuffer(make([]byte, 0, len(tuples)/4))
	e.writer.Reset(out)
	for len(tuples) > 0 {
		if tuples, err = e.writeGroup(tuples); err != nil {
			return nil, err
		}
	}
	if err := e.writer.Close(); err != nil {
		return nil, err
	}
	return trimFooter(out.Bytes(), new(*e.writer.File().Metadata()))
}

func (e *encoder) writeGroup(tuples []byte) (rest []byte, err error) {
	for rows := 0; rows < groupRows && len(tuples) > 0; rows += bufferRows {
		n := 0
		for ; n < bufferRows && len(tuples) > 0; n++ {
			tuples = e.parseTuple(n, tuples)
		}
		for leaf, w := range e.writer.ColumnWriters() {
			if _, err := w.WriteRowValues(e.columns[leaf][:n]); err != nil {
				return nil, err
			}
		}
	}
	return tuples, e.writer.Flush()
}

func (e *encoder) parseTuple(row int, b []byte) (rest []byte) {
	b = b[2:]
	for i, leaf := range e.leaves {
		n := binary.BigEndian.Uint32(b)
		if b = b[4:]; n == nullLength {
			e.columns[leaf][row] = parquet.NullValue()
		} else {
			e.columns[leaf][row], b = e.converters[i].value(b[:n]).Level(0, 1, leaf), b[n:]
		}
	}
	if h := &e.columns[e.h][row]; e.derivesH && h.Int64() == digest(e.columns[e.scope][row], e.columns[e.key][row]) {
		*h = parquet.NullValue()
	}
	return b
}

// trimFooter removes the page index and the size and encoding statistics. Parquet makes them
// optional, but the library always writes them, which adds kilobytes to every tenant's file.
func trimFooter(data []byte, m *format.FileMetaData) ([]byte, error) {
	data = data[:m.RowGroups[0].Columns[0].ColumnIndexOffset] // only the footer follows the page index
	for _, group := range m.RowGroups {
		for i := range group.Columns {
			c := group.Columns[i].MetaData
			c.EncodingStats, c.SizeStatistics = nil, format.SizeStatistics{}
			c.Statistics.Min, c.Statistics.Max = nil, nil // deprecated copies of MinValue and MaxValue
			if c.BloomFilterOffset == 0 {
				c.BloomFilterLength = 0 // left over from the writer's previous file
			}
			group.Columns[i] = format.ColumnChunk{MetaData: c}
		}
	}
	if err := addFilterSums(data, m); err != nil {
		return nil, err
	}
	footer, err := thrift.Marshal(new(thrift.CompactProtocol), m)
	data = binary.LittleEndian.AppendUint32(append(data, footer...), uint32(len(footer))) //nolint:gosec // a few kilobytes
	return append(data, "PAR1"...), err
}

// filterSumsKey, followed by a column, names the checksum of its bloom filters in the footer.
const filterSumsKey = "dedup.bloom.crc32."

// addFilterSums covers what Parquet leaves without a checksum. Files with one row group go
// without: a search that finds nothing in them checks their hash.
func addFilterSums(data []byte, m *format.FileMetaData) error {
	if len(m.RowGroups) == 1 {
		return nil
	}
	m.KeyValueMetadata = nil // the writer reuses its slice
	for leaf := range m.RowGroups[0].Columns {
		if c := &m.RowGroups[0].Columns[leaf].MetaData; c.BloomFilterOffset > 0 {
			sum, err := filterSums(bytes.NewReader(data), m, leaf)
			if err != nil {
				return err
			}
			m.KeyValueMetadata = append(m.KeyValueMetadata, format.KeyValue{Key: filterSumsKey + c.PathInSchema[0], Value: sum})
		}
	}
	return nil
}

func filterSums(r io.ReaderAt, m *format.FileMetaData, leaf int) (string, error) {
	sum := crc32.NewIEEE()
	for _, group := range m.RowGroups {
		c := &group.Columns[leaf].MetaData
		if _, err := io.Copy(sum, io.NewSectionReader(r, c.BloomFilterOffset, int64(c.BloomFilterLength))); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%08x", sum.Sum32()), nil
}
