package archive

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"

	"dedupledger/ledger"
)

// tailBytes covers a file's footer, and the whole of a small file.
const tailBytes = 16 << 10

// rangeReader reads an object through ranged requests and keeps one range in memory.
type rangeReader struct {
	get    func(offset, length int64) ([]byte, error)
	size   int64
	offset int64
	data   []byte
}

func (r *rangeReader) load(from, to int64) (err error) {
	if from < 0 || from >= to || to > r.size {
		return io.ErrUnexpectedEOF
	}
	if from < r.offset || to > r.offset+int64(len(r.data)) {
		r.offset = from
		r.data, err = r.get(from, to-from)
	}
	return err
}

func (r *rangeReader) ReadAt(p []byte, offset int64) (int, error) {
	if err := r.load(offset, offset+int64(len(p))); err != nil {
		return 0, err
	}
	return copy(p, r.data[offset-r.offset:]), nil
}

// loadGroup fetches all columns of a row group in one request.
func (r *rangeReader) loadGroup(f *parquet.File, group int) error {
	from, to := r.size, int64(0)
	chunks := f.Metadata().RowGroups[group].Columns
	for i := range chunks {
		m := &chunks[i].MetaData
		start := cmp.Or(m.DictionaryPageOffset, m.DataPageOffset)
		from, to = min(from, start), max(to, start+m.TotalCompressedSize)
	}
	return r.load(from, to)
}

// hit is a matching row.
type hit struct {
	ledger.Event
	position
}

// readFile returns up to q.limit+1 matches at or after e.Row.
func (s *Searcher) readFile(ctx context.Context, q *search, e *entry) (hits []hit, err error) {
	defer func() { // a ranged read cannot check the file's hash, and a damaged file must not end the filter
		if p := recover(); p != nil {
			hits, err = nil, fmt.Errorf("the file is malformed: %v", p)
		}
	}()
	r := &rangeReader{size: e.Bytes, get: func(offset, length int64) ([]byte, error) { return s.store.Get(ctx, e.name(e.Month), offset, length) }}
	if err := r.load(max(0, e.Bytes-tailBytes), e.Bytes); err != nil {
		return nil, err
	}
	if r.offset == 0 && hashOf(r.data) != e.SHA256 {
		return nil, errChanged
	}
	f, err := openParquet(r, e.Bytes)
	if err != nil {
		return nil, err
	}
	scan := &fileScan{search: q, entry: e, record: record{kind: e.Kind, leaves: leavesOf(f.Schema())}}
	if err := r.checkFilters(f, q, scan.record.leaves); err != nil {
		return nil, err
	}
	filtered := false
	for i, group := range f.RowGroups() {
		if len(scan.hits) > q.limit || scan.row+group.NumRows() <= e.Row || !q.mayHold(group, &scan.record) {
			scan.row, filtered = scan.row+group.NumRows(), true
			continue
		}
		if err := r.loadGroup(f, i); err != nil {
			return nil, err
		}
		if err := eachRow(group, scan.visit); err != nil {
			return nil, err
		}
	}
	// The index named this file. That is rarely wrong, so suspect the bloom filter.
	if filtered && len(scan.hits) == 0 && len(q.terms) > 0 {
		_, _, err = e.fetch(ctx, s.store, e.Month)
	}
	return scan.hits, err
}

// checkFilters compares the bloom filters that q will use with their checksums. In a file with
// several row groups, a match in one would otherwise hide a damaged filter in another.
func (r *rangeReader) checkFilters(f *parquet.File, q *search, leaves map[string]int) error {
	want, ok := f.Lookup(filterSumsKey + q.column)
	if !ok || len(q.terms) == 0 {
		return nil
	}
	got, err := filterSums(r, f.Metadata(), leaves[q.column])
	if err == nil && got != want {
		err = errors.New("a bloom filter is damaged")
	}
	return err
}

// mayHold consults a row group's key range and bloom filter.
func (q *search) mayHold(group parquet.RowGroup, r *record) bool {
	if r.kind != kindLedger { // sightings also match by row_key, which has neither
		return true
	}
	chunks := group.ColumnChunks()
	if at, has := r.leaves[q.also]; has { // nor has that column
		if values, ok := chunks[at].(*parquet.FileColumnChunk); !ok || values.NullCount() < group.NumRows() {
			return true
		}
	}
	if keys, ok := chunks[r.leaves["key"]].(*parquet.FileColumnChunk); ok && q.prefix != "" {
		low, high, known := keys.Bounds()
		return !known || high.String() >= q.prefix && (low.String() < q.prefix || strings.HasPrefix(low.String(), q.prefix))
	}
	if len(q.terms) == 0 {
		return true
	}
	filter := chunks[r.leaves[q.column]].BloomFilter()
	return filter == nil || slices.ContainsFunc(q.terms, func(term string) bool {
		if q.also == "file_hash" && len(term) < sha256.Size { // it could only be a false positive here
			return false
		}
		may, err := filter.Check(parquet.ByteArrayValue([]byte(term)))
		return may || err != nil
	})
}

type fileScan struct {
	search *search
	entry  *entry
	record record
	row    int64
	hits   []hit
}

func (s *fileScan) visit(row parquet.Row) error {
	q, at := s.search, s.entry.position
	s.record.row, at.Row = row, s.row
	if s.row++; at.Row < s.entry.Row || len(s.hits) > q.limit || !q.match(&s.record) {
		return nil
	}
	if tenant := s.entry.Tenant; tenant != noTenant && tenant != ledger.Tenant(s.record.text("scope")) {
		return errors.New("the file holds another tenant's rows")
	}
	if e := s.record.event(); !e.At.Before(q.span.Since) && (q.span.Until.IsZero() || e.At.Before(q.span.Until)) {
		s.hits = append(s.hits, hit{e, at})
	}
	return nil
}
