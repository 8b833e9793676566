package records

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/ledger"
	"dedupledger/topics"
)

const (
	searchFetchBytes = 256 << 10
	// unpackBytes ends a fetch whose batches compress very well.
	unpackBytes = 4 << 20
	// maxFetches limits the reading from one starting point.
	maxFetches = 4
	// usualDelay is how long a record waits for the filter, at most, when all is well.
	usualDelay = time.Minute
)

// errNoValue means that the arrival's output was written without its payload.
var errNoValue = errors.New("the output has no payload")

// side says where the records just read lie, seen from the wanted one.
type side int

const (
	earlier side = -1
	unknown side = 0
	later   side = 1
)

// partitionSearch looks for one arrival's output in one partition.
type partitionSearch struct {
	*search
	want      *Arrival
	info      partitionInfo
	partition int32
	found     *Record
}

// inPartition starts at the record's timestamp, which its output keeps. That fails if the
// timestamp is unknown or the senders' clocks disagree, so a thorough search then bisects.
func (s *search) inPartition(ctx context.Context, a *Arrival, t *kmsg.MetadataResponseTopic, n int32, thorough bool) (*Record, error) {
	info, err := s.parseMetadata(topics.RecordAddress{Topic: *t.Topic, Partition: n}, t, s.cfg.Router.Kind)
	if err != nil {
		return nil, err
	}
	p := &partitionSearch{search: s, want: a, info: info, partition: n}
	const earliest, latest = -2, -1
	var offsets [3]int64
	for i, at := range []int64{earliest, latest, max(p.timestamp().UnixMilli(), 0)} {
		if offsets[i], err = offsetOf(ctx, s.kafka, n, &info, at); err != nil {
			return nil, err
		}
	}
	start, end, atTimestamp := offsets[0], offsets[1], offsets[2]
	if atTimestamp >= 0 {
		err = p.scan(ctx, max(atTimestamp, start), end)
	}
	if thorough && err == nil && p.found == nil {
		err = p.bisect(ctx, start, end)
	}
	return p.found, err
}

func (p *partitionSearch) timestamp() time.Time {
	if p.want.RecordTime.IsZero() {
		return p.want.DecidedAt.Add(-usualDelay)
	}
	return p.want.RecordTime
}

// scan reads on while the wanted output may still follow.
func (p *partitionSearch) scan(ctx context.Context, from, end int64) error {
	for i := 0; i < maxFetches && from < end; i++ {
		read, err := p.read(ctx, from)
		if err != nil || p.found != nil || read.side == later || read.oldest.After(p.want.DecidedAt.Add(usualDelay)) {
			return err
		}
		from = read.next
	}
	return nil
}

// bisect relies on the filter writing the outputs of a raw partition in order. It begins at
// low, so that an expired output costs one fetch.
func (p *partitionSearch) bisect(ctx context.Context, low, high int64) error {
	for at := low; low < high; at = low + (high-low)/2 {
		read := fetched{next: at}
		for i := 0; i < maxFetches && read.side == unknown && read.next < high; i++ {
			var err error
			if read, err = p.read(ctx, read.next); err != nil || p.found != nil {
				return err
			}
		}
		// Among the outputs of other raw partitions, only timestamps give a direction.
		if read.side == earlier || read.side == unknown && read.next < high && read.oldest.Before(p.timestamp()) {
			low = read.next
		} else {
			high = at
		}
	}
	return nil
}

// fetched describes the records of one fetch.
type fetched struct {
	next   int64
	side   side
	oldest time.Time // zero without records
}

// read fetches once, and sets found if a record has the payload.
func (p *partitionSearch) read(ctx context.Context, from int64) (read fetched, err error) {
	if p.left <= 0 {
		return read, ErrSearchLimit
	}
	// A turn for each fetch, so that a search does not keep other reads waiting.
	_, err = p.inTurn(ctx, func() (*Record, error) {
		read, err = p.readBatches(ctx, from)
		return p.found, err
	})
	return read, err
}

func (p *partitionSearch) readBatches(ctx context.Context, from int64) (read fetched, err error) {
	recs, next, err := p.fetchFrom(ctx, from)
	if err != nil {
		return read, err
	}
	read.next = max(next, from+1)
	for i, rec := range recs {
		p.left -= sizeOf(rec)
		if read.oldest.IsZero() || rec.Timestamp.Before(read.oldest) {
			read.oldest = rec.Timestamp
		}
		out, unreadable := topics.ReadOutput(rec)
		if unreadable != nil {
			continue
		}
		same := p.isWanted(&out)
		if same && (p.want.AnyValue || !out.Reference && sha256.Sum256(rec.Value) == p.sum) {
			p.found = p.info.copyOf(rec)
			keptIn(ctx).keep(keptBatch{p.info.topic, p.info, recs[i:]})
			return read, nil
		}
		if order, known := p.compare(&out); known && order != 0 && read.side != later {
			read.side = side(order)
		} else if known && order == 0 && same {
			err = errNoValue
		}
	}
	return read, err
}

// isWanted goes by an output's headers alone.
func (p *partitionSearch) isWanted(out *topics.Output) bool {
	if out.PayloadSHA256 != p.sum || out.Scope.Tenant != p.want.Scope.Tenant {
		return false
	}
	order, known := p.compare(out)
	return !p.want.OwnOutput || known && order == 0
}

// compare orders an output and the wanted one, if both are from one raw partition.
func (p *partitionSearch) compare(out *topics.Output) (order int, known bool) {
	a := p.want
	if !out.MayBeFrom(a.Topic, a.Origin.Topic) || out.Origin.Partition != a.Origin.Partition || out.Released || out.ReplayID != "" {
		return 0, false
	}
	if out.Verdict == ledger.New && a.Verdict == ledger.New {
		// Clean does not name the topic's ID, and a recreated topic starts at offset 0 again.
		order = out.FirstSeenAt.Compare(a.DecidedAt)
	}
	return cmp.Or(order, cmp.Compare(out.Origin.Offset, a.Origin.Offset)), true
}

// fetchFrom returns committed records, and the offset that follows what was read.
func (p *partitionSearch) fetchFrom(ctx context.Context, from int64) ([]*kgo.Record, int64, error) {
	got, err := p.fetchUpTo(ctx, p.kafka, topics.RecordAddress{Topic: p.info.topic, Partition: p.partition, Offset: from}, &p.info, searchFetchBytes)
	if err != nil {
		return nil, 0, err
	}
	unpack, _ := p.kafka.OptValue(kgo.WithDecompressor).(kgo.Decompressor) // enforces the limit of one batch
	read, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{
		Offset: from, IsolationLevel: kgo.ReadCommitted(), Topic: p.info.topic, Partition: p.partition,
	}, got, &limitedUnpacker{unpack, unpackBytes}, nil)
	if errors.Is(read.Err, errUnpacked) {
		read.Err = nil
	}
	return read.Records, next, read.Err
}

var errUnpacked = errors.New("enough batches are decompressed")

type limitedUnpacker struct {
	kgo.Decompressor
	left int
}

func (u *limitedUnpacker) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if u.left <= 0 {
		return nil, errUnpacked
	}
	out, err := u.Decompressor.Decompress(src, codec)
	u.left -= len(out)
	return out, err
}
