package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/processor"
	"dedupledger/topics"
)

// Partition is the state of a raw partition in Kafka and PostgreSQL.
type Partition struct {
	Topic    string
	Number   int32
	Row      *ledger.PositionRow // nil: none
	Open     bool                // an open transaction holds the group's offset
	Reported Hold                // as last reported by its session
	Unsynced bool                // API callers wait until a session marks it in sync
	Offset   int64               // the group's; -1: none
	Stand    processor.PartitionState
	Next     ledger.Position // resume position: Stand.At, or the truncation point if lower
	// Log start, last stable and log end offsets.
	Start, Stable, End int64
}

// Hold is why a session blocked a partition. It is zero unless recorded under the
// current fencing token.
type Hold struct{ Reason, Why string }

func (p *Partition) String() string { return fmt.Sprintf("%s/%d", p.Topic, p.Number) }

// Stray describes the stored positions of a deleted topic.
type Stray struct {
	Topic string
	ID    string
	Count int
	Open  int  // partitions with decided records that are not known to be committed
	Split bool // the split stage fed it
	Moved bool // it and its clean topic have successors, as on a mirror
	Hold  Hold // why other topics wait for it
}

// Positions is the state of all raw partitions.
type Positions struct {
	Group      string
	Partitions []Partition // by topic and number
	Strays     []Stray
	Omitted    []Omitted
	Open       []Transaction
}

// Transaction is an open transaction of the filter.
type Transaction struct {
	ID    string
	Since int64 // ms since 1970, of the coordinator's clock
}

// Stores is where positions are read.
type Stores struct {
	Kafka  *kadm.Client
	Q      Querier
	Ledger uuid.UUID
	Group  string
	Router *topics.Router
}

// snapshot is the state of all partitions. Group offsets are read before ledger rows,
// so a row that trails them has really lost commits.
type snapshot struct {
	listed  kadm.TopicDetails
	layout  *topics.Layout
	routes  map[string]*topics.Route
	offsets kadm.OffsetResponses
	rows    map[ledger.Partition]*ledger.PositionRow
	holds   map[ledger.Partition]Hold
	waited  map[ledger.Partition]bool
	names   map[ledger.Partition]string // as the rows name their topics
	log     logs
}

type logs struct{ start, stable, end kadm.ListedOffsets }

func (l logs) bounds(topic string, partition int32) (start, end int64, known bool) {
	s, ok := l.start.Lookup(topic, partition)
	e, ok2 := l.end.Lookup(topic, partition)
	return s.Offset, e.Offset, ok && ok2 && s.Err == nil && e.Err == nil
}

// AskPositions reads and judges the positions of all raw topics.
func (s *Stores) AskPositions(ctx context.Context) (*Positions, error) {
	snap, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	out := &Positions{Group: s.Group, Strays: s.deleted(ctx, snap.strays(s.Router))}
	if out.Omitted, err = s.omitted(ctx, snap); err != nil {
		return nil, err
	}
	for _, topic := range slices.Sorted(maps.Keys(snap.routes)) {
		id, _ := snap.layout.ID(topic)
		for n := range snap.layout.Count(topic) {
			p, err := s.partition(ctx, snap, topic, ledger.Partition{Topic: id, Partition: n})
			if err != nil {
				return nil, err
			}
			out.Partitions = append(out.Partitions, p)
		}
	}
	out.Open = s.transactions(ctx)
	return out, nil
}

func (s *Stores) read(ctx context.Context) (*snapshot, error) {
	all, err := s.Kafka.ListTopics(kadm.WithAuthorizedOps(ctx))
	if err != nil {
		return nil, fmt.Errorf("listing topics: %w", err)
	}
	p := &snapshot{listed: all, routes: map[string]*topics.Route{}}
	var routes []*topics.Route
	for _, name := range all.Names() {
		if !s.Router.IsRaw(name) {
			continue
		}
		route, err := s.Router.Route(name)
		if err != nil {
			continue // reported by the topics check
		}
		p.routes[name] = route
		routes = append(routes, route)
	}
	if p.layout, err = topics.FetchOutputs(ctx, s.Kafka, routes); err != nil {
		return nil, fmt.Errorf("describing topics: %w", err)
	}
	p.offsets, err = stableOffsets(ctx, func() (kadm.OffsetResponses, error) {
		return clients.GroupOffsets(kadm.RequireStable(ctx), s.Kafka, s.Group)
	})
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) { // none was ever committed
		return nil, fmt.Errorf("reading the group's offsets: %w", err)
	}
	if err := p.readRows(ctx, s.Q); err != nil {
		return nil, err
	}
	return p, p.readLogs(ctx, s.Kafka)
}

const rowsSQL = `
select topic_id, partition, topic, group_name, seq, d_epoch, d_offset, w_epoch, w_offset, outputs::text,
	case when held_claim = claim then coalesce(held, '') else '' end, case when held_claim = claim then coalesce(held_why, '') else '' end,
	(topic_id, partition) in (select f.topic_id, f.partition from dedup_filtered_positions() f where f.known_by <> (select dedup_server()))
from dedup_position where retired_at is null and not intake`

func (p *snapshot) readRows(ctx context.Context, q Querier) error {
	rows, _ := q.Query(ctx, rowsSQL) // ForEachRow returns the error
	p.rows, p.names, p.holds = map[ledger.Partition]*ledger.PositionRow{}, map[ledger.Partition]string{}, map[ledger.Partition]Hold{}
	var id uuid.UUID
	var n int32
	var topic, outputs string
	var r ledger.PositionRow
	var hold Hold
	var waited bool
	p.waited = map[ledger.Partition]bool{}
	_, err := pgx.ForEachRow(rows, []any{&id, &n, &topic, &r.Group, &r.Seq, &r.Decided.Epoch, &r.Decided.Offset, &r.Committed.Epoch, &r.Committed.Offset, &outputs, &hold.Reason, &hold.Why, &waited}, func() error {
		row := r
		row.Outputs = nil
		at := ledger.Partition{Topic: ledger.TopicID(id), Partition: n}
		p.rows[at], p.names[at], p.holds[at], p.waited[at] = &row, topic, hold, waited
		if err := json.Unmarshal([]byte(outputs), &row.Outputs); err != nil {
			return fmt.Errorf("decoding the output offsets of %s: %w", at, err)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("reading the positions: %w", err)
	}
	return nil
}

func (p *snapshot) readLogs(ctx context.Context, adm *kadm.Client) error {
	var names []string
	for raw, route := range p.routes {
		names = append(append(names, raw), p.layout.Outputs(route)...)
	}
	if len(names) == 0 {
		return nil // kadm treats no names as all topics
	}
	slices.Sort(names)
	names = slices.Compact(names)
	for _, of := range []struct {
		what string
		list func(context.Context, ...string) (kadm.ListedOffsets, error)
		into *kadm.ListedOffsets
	}{
		{"starts", adm.ListStartOffsets, &p.log.start},
		{"last stable offsets", adm.ListCommittedOffsets, &p.log.stable},
		{"ends", adm.ListEndOffsets, &p.log.end},
	} {
		listed, err := of.list(ctx, names...)
		if err != nil {
			return fmt.Errorf("listing the logs' %s: %w", of.what, err)
		}
		*of.into = listed
	}
	return nil
}

// partition applies the filter's rule to one partition.
func (s *Stores) partition(ctx context.Context, snap *snapshot, topic string, id ledger.Partition) (Partition, error) {
	p := Partition{Topic: topic, Number: id.Partition, Offset: -1, Row: snap.rows[id], Reported: snap.holds[id], Unsynced: snap.waited[id]}
	for _, output := range snap.layout.Outputs(snap.routes[topic]) {
		if now, ok := snap.layout.ID(output); ok && p.Row != nil && p.Row.Outputs[output] != nil {
			p.Row.Outputs.Bind(output, now)
		}
	}
	about := processor.Snapshot{Ledger: s.Ledger, Partition: id, Topic: topic, Clean: snap.routes[topic].Clean, Offset: -1, Row: p.Row, Counts: snap.counts(topic), Log: snap.log.bounds}
	if o, ok := snap.offsets.Lookup(topic, id.Partition); ok {
		switch {
		case errors.Is(o.Err, kerr.UnstableOffsetCommit):
			p.Open = true
		case o.Err != nil:
			return p, fmt.Errorf("reading the group's offset of %s: %w", &p, o.Err)
		default:
			p.Offset, about.Offset, about.Epoch, about.Metadata = o.At, o.At, o.LeaderEpoch, o.Metadata
		}
	}
	start, _ := snap.log.start.Lookup(topic, id.Partition)
	stable, _ := snap.log.stable.Lookup(topic, id.Partition)
	end, _ := snap.log.end.Lookup(topic, id.Partition)
	if err := errors.Join(start.Err, stable.Err, end.Err); err != nil {
		return p, fmt.Errorf("listing the log of %s: %w", &p, err)
	}
	p.Start, p.Stable, p.End = start.Offset, stable.Offset, end.Offset
	p.Stand = about.State()
	p.Next = p.Stand.At
	var err error
	if p.Row != nil {
		p.Next, err = resume.AfterTruncation(ctx, s.Kafka, p.Next, end)
	}
	return p, err
}

func (p *snapshot) counts(raw string) map[string]int32 {
	counts := map[string]int32{raw: p.layout.Count(raw)}
	for _, topic := range p.layout.Outputs(p.routes[raw]) {
		counts[topic] = p.layout.Count(topic)
	}
	return counts
}

// deleted leaves out the strays whose topic exists outside topics.raw, as another group's does.
func (s *Stores) deleted(ctx context.Context, strays []Stray) []Stray {
	return slices.DeleteFunc(strays, func(stray Stray) bool {
		listed, err := s.Kafka.ListTopics(ctx, stray.Topic)
		return err == nil && ledger.TopicID(listed[stray.Topic].ID).String() == stray.ID
	})
}

// strays returns the positions whose topic ID is not that of a raw topic.
func (p *snapshot) strays(router *topics.Router) []Stray {
	var all []Stray
	at := map[ledger.TopicID]int{}
	for id, row := range p.rows {
		if now, ok := p.layout.ID(p.names[id]); ok && now == id.Topic {
			continue
		}
		i, known := at[id.Topic]
		if !known {
			i = len(all)
			at[id.Topic] = i
			all = append(all, Stray{Topic: p.names[id], ID: id.Topic.String(), Split: router.Intake(p.names[id]) != ""})
		}
		all[i].Count++
		if p.waited[id] {
			all[i].Hold = cmp.Or(all[i].Hold, p.holds[id])
		}
		if route := p.routes[all[i].Topic]; route != nil {
			state := ledger.PartitionState{PositionRow: *row, Partition: id, Topic: all[i].Topic}
			all[i].Moved = all[i].Moved || p.layout.Mirrors(&state, route.Raw, route.Clean)
		}
		if row.Committed.Less(row.Decided) {
			all[i].Open++
		}
	}
	slices.SortFunc(all, func(a, b Stray) int { return slices.Compare([]string{a.Topic, a.ID}, []string{b.Topic, b.ID}) })
	return all
}

// transactions lists the filter's open transactions. Errors are ignored, because a
// pending group offset is reported anyway.
func (s *Stores) transactions(ctx context.Context) (open []Transaction) {
	listed, err := s.Kafka.ListTransactions(ctx, nil, []string{"Ongoing", "PrepareCommit", "PrepareAbort"})
	if err != nil {
		return nil
	}
	var ids []string
	listed.Each(func(t kadm.ListedTransaction) {
		if len(t.TxnID) > len(s.Group) && t.TxnID[:len(s.Group)+1] == s.Group+"-" {
			ids = append(ids, t.TxnID)
		}
	})
	if len(ids) == 0 {
		return nil
	}
	described, err := s.Kafka.DescribeTransactions(ctx, ids...)
	if err != nil {
		return nil
	}
	for _, t := range described.Sorted() {
		if t.Err == nil && t.StartTimestamp > 0 {
			open = append(open, Transaction{ID: t.TxnID, Since: t.StartTimestamp})
		}
	}
	return open
}
