package processor

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// Duplicates and dead letters of release 0.1.0 name their raw topic but not its ID,
// so they may come from a deleted or mirrored topic of the same name. Recovery
// compares them with the raw records.

// legacyWindow bounds the raw records that legacyCheck remembers.
const legacyWindow = 50_000

// rawDigest identifies a raw record's content.
type rawDigest struct {
	payload [32]byte
	millis  int64
}

// legacyCheck holds the digests of the raw records in [from, raw.next).
type legacyCheck struct {
	raw     *rawRecords
	from    int64
	digests map[int64]rawDigest
	err     error // the first failed read; it fails the recovery
}

// ownsLegacy reports whether an output without a topic ID matches the raw record
// that it names.
func (w *recovery) ownsLegacy(ctx context.Context, rec *kgo.Record, o *topics.Output) bool {
	at := o.Origin.Offset
	switch {
	case !rec.Attrs.IsTransactional(), at >= w.logEnd, w.legacy.err != nil:
		return false
	case at < w.logStart:
		return true // no record is left that this output could suppress
	}
	if err := w.readDigests(ctx, at); err != nil {
		w.legacy.err = fmt.Errorf("comparing an output with its raw record: %w", err)
		return false
	}
	raw, found := w.legacy.digests[at]
	restamped := o.Reference || rec.Attrs.TimestampType() != 0
	timeMatches := restamped || raw.millis == rec.Timestamp.UnixMilli()
	return found && raw.payload == o.PayloadSHA256 && timeMatches
}

// readDigests moves the window until it covers the offset.
func (w *recovery) readDigests(ctx context.Context, offset int64) (err error) {
	c := &w.legacy
	if c.raw == nil || offset < c.from || offset >= c.from+legacyWindow {
		c.raw.close()
		if c.raw, err = w.proc.openRaw(w.p.topicPartition, w.logStart, w.logEnd, offset); err != nil {
			return err
		}
		c.from, c.digests = offset, map[int64]rawDigest{}
		c.raw.each = func(rec *kgo.Record) {
			c.digests[rec.Offset] = rawDigest{sha256.Sum256(rec.Value), rec.Timestamp.UnixMilli()}
		}
	}
	for err == nil && c.raw.next <= offset {
		err = c.raw.fill(ctx)
	}
	return err
}

// skipsRecords reports whether an output without a topic ID would move the start
// offset past raw records that have no output. A mirrored raw topic can match such
// an output exactly, so it is no proof that earlier records were processed.
func (w *recovery) skipsRecords(ctx context.Context, t *recoveredOutput) (bool, error) {
	from := max(w.last.Offset, w.logStart)
	if !t.legacy || !w.l.verify || w.taken || t.origin.Offset <= from {
		return false, nil
	}
	return w.hasRecords(ctx, from, t.origin.Offset)
}

// before orders outputs by origin. On a tie, one that proves its topic comes first.
func (t *recoveredOutput) before(u *recoveredOutput) bool {
	if t.origin == u.origin {
		return u.legacy && !t.legacy
	}
	return t.origin.Less(u.origin)
}
