package records

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// maxSearchBytes limits what one search reads, after decompression.
const maxSearchBytes = 128 << 20

// Results of a search without a match.
var (
	ErrNotKept     = errors.New("records: no output has the payload")
	ErrSearchLimit = errors.New("records: the search reached its limit")
)

// Arrival is a record as the ledger knows it. The ledger does not store where its output went.
type Arrival struct {
	Scope      topics.Scope // zero if it was malformed
	Topic      string       // name of the raw topic
	Origin     ledger.Origin
	Verdict    ledger.Verdict
	Reason     string
	DecidedAt  time.Time
	RecordTime time.Time // zero if unknown
	OwnOutput  bool      // the headers matter too, so no other record with its payload will do
	// AnyValue lets the arrival's own output do even if it was written without the payload.
	AnyValue bool
}

func (a *Arrival) wentToClean() bool {
	return a.Verdict == ledger.New || a.Reason == ledger.ReasonCorrection
}

// search is the state of one FindPayload.
type search struct {
	*Reader
	kafka    *kgo.Client
	sum      [32]byte
	left     int // bytes
	metadata map[string]*kmsg.MetadataResponseTopic
}

// FindPayload returns an output of the arrivals' tenant whose value has this SHA-256. It looks
// where the filter put each arrival, in order, within maxSearchBytes and Config.Timeout, and then
// among the saved records, which may be raw ones. The error is ErrNotKept, ErrSearchLimit or a
// DeniedError, or wraps ErrUnavailable.
func (r *Reader) FindPayload(ctx context.Context, sum [32]byte, arrivals []Arrival) (*Record, error) {
	rec, err := r.searchOutputs(ctx, sum, arrivals)
	if err == nil || r.cfg.Saved == nil || errors.Is(err, ErrUnavailable) {
		return rec, err
	}
	if saved, err := r.savedPayload(ctx, sum, arrivals); saved != nil || err != nil {
		return saved, err
	}
	return nil, err
}

func (r *Reader) searchOutputs(ctx context.Context, sum [32]byte, arrivals []Arrival) (*Record, error) {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.Timeout)
	defer cancel()
	client, err := r.open()
	if err != nil {
		return nil, err
	}
	s := &search{Reader: r, kafka: client, sum: sum, left: maxSearchBytes, metadata: map[string]*kmsg.MetadataResponseTopic{}}
	if rec := s.amongKept(ctx, arrivals); rec != nil {
		return r.handOut(ctx, rec)
	}

	var failure error // another topic may still have the payload
	empty := make([]bool, len(arrivals))
	for _, likely := range []bool{true, false} {
		for i := range arrivals {
			if empty[i] {
				continue
			}
			rec, err := s.outputOf(ctx, &arrivals[i], likely)
			switch {
			case rec != nil:
				return rec, nil
			case s.left <= 0 || ctx.Err() != nil:
				return nil, ErrSearchLimit
			case errors.Is(err, errNoValue):
				empty[i] = true
			case errors.As(err, new(*DeniedError)):
				failure = cmp.Or(failure, err)
			case err != nil:
				failure = cmp.Or(failure, fmt.Errorf("searching the outputs: %w: %w", ErrUnavailable, err))
			}
		}
	}
	return nil, cmp.Or(failure, ErrNotKept)
}

// amongKept returns the first arrival's own output if an earlier read of the operation has fetched it, or nil.
func (s *search) amongKept(ctx context.Context, arrivals []Arrival) *Record {
	if len(arrivals) == 0 || !arrivals[0].OwnOutput {
		return nil
	}

	p := &partitionSearch{search: s, want: &arrivals[0]}
	sum := hex.EncodeToString(s.sum[:])
	return keptIn(ctx).search(s.topicsOf(p.want), func(rec *kgo.Record) bool {
		if named, _ := topics.Last(rec.Headers, topics.HeaderSHA256); string(named) != sum {
			return false
		}
		out, err := topics.ReadOutput(rec)
		return err == nil && p.isWanted(&out) && sha256.Sum256(rec.Value) == s.sum
	})
}

// outputOf searches either the likely partitions of an arrival's output or all the others.
// Those matter if partition counts have changed, or differ and the record key is not the scope.
func (s *search) outputOf(ctx context.Context, a *Arrival, likely bool) (*Record, error) {
	var failure error
	for i, topic := range s.topicsOf(a) {
		t, err := s.describe(ctx, topic)
		if err != nil {
			return nil, err
		}
		count := int32(len(t.Partitions)) //nolint:gosec // a partition is an int32
		for n := range max(count, 1) {    // without partitions, parseMetadata says why
			usual := n == a.Origin.Partition || n == topics.Partition([]byte(a.Scope.String()), a.Origin.Partition, 0, count)
			if likely != (usual && i == 0) {
				continue
			}
			rec, err := s.inPartition(ctx, a, t, n, usual)
			if rec != nil || errors.Is(err, errNoValue) || s.left <= 0 || ctx.Err() != nil {
				return rec, err
			}
			if !errors.As(err, new(*AbsentError)) {
				failure = cmp.Or(failure, err)
			}
		}
	}
	return nil, failure
}

// topicsOf lists the topic of an arrival's verdict, and then clean, which gets every record
// in observe mode.
func (s *search) topicsOf(a *Arrival) []string {
	route, err := s.cfg.Router.Route(a.Topic)
	if err != nil {
		return nil // topics.raw has changed
	}
	own := route.Duplicates(a.Scope)
	switch {
	case a.wentToClean():
		own = route.Clean
	case a.Verdict == ledger.Invalid:
		own = route.DeadLetter(a.Scope)
	}
	return slices.Compact([]string{own, route.Clean})
}

func (s *search) describe(ctx context.Context, topic string) (*kmsg.MetadataResponseTopic, error) {
	if t := s.metadata[topic]; t != nil {
		return t, nil
	}
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	resp, err := req.RequestWith(ctx, s.kafka)
	if err != nil {
		return nil, fmt.Errorf("listing partitions: %w", err)
	}
	if len(resp.Topics) != 1 {
		return nil, fmt.Errorf("metadata response has %d topics, expected 1", len(resp.Topics))
	}
	resp.Topics[0].Topic = &topic
	s.metadata[topic] = &resp.Topics[0]
	return &resp.Topics[0], nil
}
