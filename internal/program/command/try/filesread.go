package try

import (
	"cmp"
	"context"
	"errors"
	"iter"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/split"
	"dedupledger/internal/program/command/files"
	"dedupledger/topics"
)

// fileBatchBytes ends a batch of pieces. One is read while the one before is judged.
const fileBatchBytes = 2 << 20

// piece is what the filter would get as one record.
type piece struct {
	files.Record
	file    int    // index in the listing
	refused string // the reason code, if it is past a limit
	warning string
	headers []kgo.RecordHeader // of the split stage
}

// failed reports whether the piece could not be read, and so gets no verdict.
func (p *piece) failed() bool { return p.Err != nil && p.refused == "" }

// pieces reads one file.
func (o *FileOptions) pieces(path string) iter.Seq[piece] {
	return func(yield func(piece) bool) {
		for rec := range o.Reader.Records(path) {
			if !o.cut(piece{Record: rec}, yield) {
				return
			}
		}
	}
}

func (o *FileOptions) cut(p piece, yield func(piece) bool) bool {
	if errors.Is(p.Err, files.ErrTooLarge) {
		p.refused = topics.CodeRecordTooLarge
	}
	if p.Err != nil || p.Line > 0 {
		return yield(p)
	}
	if o.Stage == nil {
		p.warning = p.BatchWarning(o.Flow.Reader())
		return yield(p)
	}
	for rec := range o.Stage.Preview(o.Scope, p.Value).Records() {
		p.Part, p.Parts = split.PositionOf(func(name string, back int) ([]byte, bool) { return topics.Nth(rec.Headers, name, back) })
		if p.Value, p.headers = rec.Value, rec.Headers; !yield(p) {
			return false
		}
	}
	return true
}

// eachBatch passes all pieces to judge, in order and one batch at a time.
func (o *FileOptions) eachBatch(ctx context.Context, judge func([]piece) error) error {
	var (
		batch  []piece
		size   int
		judged = make(chan error, 1)
	)
	judged <- nil
	for n, path := range o.Listing.Paths {
		for p := range o.pieces(path) {
			p.file = n
			if batch, size = append(batch, p), size+len(p.Value); size < fileBatchBytes && len(batch) < batchRecords && ctx.Err() == nil {
				continue
			}
			if err := cmp.Or(<-judged, context.Cause(ctx)); err != nil {
				return err
			}
			go func(full []piece) { judged <- judge(full) }(batch)
			batch, size = make([]piece, 0, len(batch)), 0
		}
	}
	if err := <-judged; err != nil {
		return err
	}
	return judge(batch)
}
