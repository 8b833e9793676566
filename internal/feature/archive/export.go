package archive

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"dedupledger/internal/feature/archive/store"
)

// fileBytes of tuples, about 40,000 ledger rows, make one file. Files are built in memory,
// and at most pendingBytes of tuples await their upload.
const (
	fileBytes    = 10 << 20
	pendingBytes = 2 * fileBytes
)

const adviceOnDamage = "delete that file and run again to rewrite it"

// exporter writes one snapshot of its sources.
type exporter struct {
	*Archive
	to       store.Store
	manifest *manifest
	indexed  bool
	lasting  bool // no file may expire before its retention ends
	codecs   map[string]*codec
	uploads  *errgroup.Group
	memory   *semaphore.Weighted

	tuples []byte // of the open file
	rows   int64
	tenant []byte
	index  index
	first  int // the first file that index covers
}

func (a *Archive) newExporter(to store.Store, m Month, indexed bool) *exporter {
	return &exporter{
		Archive: a, to: to, indexed: indexed, codecs: map[string]*codec{}, memory: semaphore.NewWeighted(pendingBytes),
		manifest: &manifest{Month: m, RetainUntil: RetainUntil(m, a.Retention), Rows: map[string]int64{}, Columns: map[string][]column{}},
	}
}

func (e *exporter) write(ctx context.Context, sources []source) error {
	return e.storeTransaction(ctx, pgx.RepeatableRead, func() error {
		for _, s := range sources {
			if err := e.describe(ctx, s); err != nil {
				return err
			}
		}
		for _, s := range sources {
			var uploading context.Context
			e.uploads, uploading = errgroup.WithContext(ctx)
			e.uploads.SetLimit(transfers)
			err := e.stream(ctx, uploading, s)
			if err := cmp.Or(e.uploads.Wait(), err); err != nil {
				return err
			}
		}
		return e.closeIndex(ctx)
	})
}

func (e *exporter) describe(ctx context.Context, s source) (err error) {
	m := e.manifest
	if m.Rows[s.kind], err = e.count(ctx, s); err != nil {
		return err
	}
	if m.Columns[s.kind], err = e.columnsOf(ctx, s.table); err != nil {
		return err
	}
	e.codecs[s.kind], err = newCodec(s.kind, m.Columns[s.kind])
	return err
}

// stream cuts a source into files. The query does not use uploading, because canceling
// it would close the session.
func (e *exporter) stream(ctx, uploading context.Context, s source) (err error) {
	columns := e.manifest.Columns[s.kind]
	scope := slices.IndexFunc(columns, func(c column) bool { return c.Name == "scope" })
	var terms []int
	for i, c := range columns {
		if e.indexed && isTerm(s.kind, c.Name) {
			terms = append(terms, i)
		}
	}
	advance := e.step(fmt.Sprintf("%s: exporting %s rows", e.manifest.Month, s.kind), e.manifest.Rows[s.kind])
	result := e.Conn.PgConn().ExecParams(ctx, "select "+columnList(columns)+s.from(columns...)+s.order(), nil, nil, nil, []int16{pgx.BinaryFormatCode})
	for err == nil && result.NextRow() {
		values := result.Values()
		tenant, _, _ := bytes.Cut(values[scope], []byte(":"))
		if !bytes.Equal(tenant, e.tenant) || len(e.tuples) >= fileBytes {
			err = e.closeFile(uploading, s.kind, advance)
			e.tenant = bytes.Clone(tenant)
		}
		e.tuples = appendTuple(e.tuples, values)
		e.rows++
		for _, i := range terms {
			if values[i] != nil {
				e.index.add(values[i], len(e.manifest.Files)-e.first)
			}
		}
	}
	if _, queryErr := result.Close(); err != nil || queryErr != nil {
		return cmp.Or(err, queryErr)
	}
	return e.closeFile(uploading, s.kind, advance)
}

// closeFile encodes and uploads the open file in the background.
func (e *exporter) closeFile(ctx context.Context, kind string, advance func(int64)) error {
	if e.rows == 0 {
		return nil
	}
	weight := int64(min(len(e.tuples), fileBytes))
	if err := e.memory.Acquire(ctx, weight); err != nil {
		return err
	}
	f, tuples := &file{Kind: kind, Tenant: folderOf(string(e.tenant)), Rows: e.rows}, bytes.Clone(e.tuples)
	e.manifest.Files = append(e.manifest.Files, f)
	e.tuples, e.rows = e.tuples[:0], 0
	e.uploads.Go(func() error {
		defer e.memory.Release(weight)
		f.tuples = sha256.Sum256(tuples)
		data, err := e.codecs[kind].encode(tuples)
		if err == nil {
			err = e.upload(ctx, f, data)
		}
		if err == nil {
			advance(f.Rows)
		}
		return err
	})
	if len(e.index) >= indexEntries || len(e.manifest.Files)-e.first >= indexFiles {
		return e.closeIndex(ctx)
	}
	return nil
}

func (e *exporter) closeIndex(ctx context.Context) (err error) {
	if len(e.index) > 0 {
		data, entries := e.index.encode()
		f := &file{Kind: kindIndex, Rows: entries, First: e.first}
		e.manifest.Files = append(e.manifest.Files, f)
		err = e.upload(ctx, f, data)
	}
	e.index, e.first = e.index[:0], len(e.manifest.Files)
	return err
}

// upload leaves an existing object alone; compare checks its content.
func (e *exporter) upload(ctx context.Context, f *file, data []byte) error {
	m := e.manifest.Month
	f.Bytes, f.SHA256 = int64(len(data)), hashOf(data)
	if _, err := e.to.State(ctx, f.name(m)); !errors.Is(err, store.ErrMissing) {
		return err
	}
	err := e.to.Put(ctx, f.name(m), data, store.PutOptions{Data: f.Kind != kindIndex, RetainUntil: e.manifest.RetainUntil})
	if errors.Is(err, store.ErrExists) {
		return nil
	}
	return err
}

// compare reads every file back. Decoding must give exactly the bytes that PostgreSQL
// sent, and as many rows as it counted. A file that an earlier run stored may lack its Object Lock.
func (e *exporter) compare(ctx context.Context) error {
	m, written := e.manifest, map[string]int64{}
	for _, f := range m.Files {
		written[f.Kind] += f.Rows
	}
	for kind, rows := range m.Rows {
		if written[kind] != rows {
			return fmt.Errorf("exported %d of %d %s rows", written[kind], rows, kind)
		}
	}
	return e.each(ctx, string(m.Month)+": reading files back", len(m.Files), func(ctx context.Context, i int) error {
		f, sum := m.Files[i], sha256.New()
		data, h, err := f.fetch(ctx, e.to, m.Month)
		if errors.Is(err, errChanged) {
			return fmt.Errorf("%w; %s", err, adviceOnDamage)
		}
		if err == nil && e.lasting {
			err = checkExpiry(f.name(m.Month), h, m.RetainUntil)
		}
		if err == nil {
			_, err = retain(ctx, e.to, f.name(m.Month), h, m.Lock, m.RetainUntil)
		}
		if err != nil || f.Kind == kindIndex {
			return err
		}
		if err := e.codecs[f.Kind].decode(data, sum); err != nil {
			return fmt.Errorf("%s: %w", f.name(m.Month), err)
		}
		if !bytes.Equal(sum.Sum(nil), f.tuples[:]) {
			return fmt.Errorf("%s: its rows differ from those in PostgreSQL", f.name(m.Month))
		}
		return nil
	})
}
