package processor

import (
	"context"
	"errors"
	"slices"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// startRecovery starts a recovery. The result arrives on s.recovered.
func (s *starter) startRecovery(p *part, l recoveryRange) {
	ctx, cancel := context.WithCancel(s.backgroundCtx)
	p.beginRecovery(cancel)
	l.outs = cloneOutputs(l.outs)
	replaced := s.replacedOutputs(p, &l)
	s.router.bind(p, l.outs)
	w := &recovery{
		cluster: s.cluster, p: *p, l: l, partitions: s.recoveryPartitions(p, l.outs), counts: s.router.counts(p), seq: p.Seq(), decided: p.Decided(), last: l.from,
		taken: l.outs[p.topic][ledger.OutputsTaken] > 0, clean: s.router.routes[p.topic].Clean, ids: map[string]ledger.TopicID{},
		route: s.router.routes[p.topic], replaced: replaced,
	}
	w.keepReplaced(l.outs)
	for _, out := range w.partitions {
		w.ids[out.topic], _ = s.router.layout.ID(out.topic)
	}
	s.background.Go(func() {
		defer cancel()
		select {
		case s.recovered <- w.inTurn(ctx, s.proc.recoveries):
		case <-s.backgroundCtx.Done():
		}
	})
}

// replacedOutputs returns the output topics that were deleted and created again since records of the range
// may have gone there. Clean took keys with it, and the others review items.
func (s *starter) replacedOutputs(p *part, l *recoveryRange) []string {
	if l.verify && !p.mayBeBehind && l.from == p.Decided() {
		return nil // after a mere reset, the row knows every commit
	}
	return slices.DeleteFunc(s.router.layout.Outputs(s.router.routes[p.topic]), func(topic string) bool {
		id, _ := s.router.layout.ID(topic)
		return !l.outs.Replaced(topic, id)
	})
}

// recoveryPartitions returns the output partitions to read: those in use now,
// those stored in the row, and every partition of a topic if its count or the raw
// topic's has changed. In that case outputs may have been partitioned by key in
// between.
func (s *starter) recoveryPartitions(p *part, outs ledger.Outputs) []topicPartition {
	return recoveryPartitions(p.topicPartition, s.router.counts(p), outs)
}

func recoveryPartitions(p topicPartition, counts partitionCounts, outs ledger.Outputs) (ps []topicPartition) {
	add := func(topic string, n int32) {
		if w := (topicPartition{topic, n}); n >= 0 && n < counts[topic] && !slices.Contains(ps, w) {
			ps = append(ps, w)
		}
	}
	for topic, n := range counts {
		if topic == p.topic {
			continue
		}
		if n == counts[p.topic] {
			add(topic, p.partition)
		}
		for i := range outs[topic] {
			add(topic, i)
		}
		mayHaveGoneByKey := n != counts[p.topic] || counts.grown(outs, topic) || counts.grown(outs, p.topic)
		if mayHaveGoneByKey {
			for i := range n {
				add(topic, i)
			}
		}
	}
	return ps
}

// takeRecovered applies the results of the recoveries that have finished.
func (s *starter) takeRecovered(ctx context.Context) {
	for {
		select {
		case e := <-s.recovered:
			s.endRecovery(ctx, e)
		default:
			return
		}
	}
}

// endRecovery applies the result of a finished recovery.
func (s *starter) endRecovery(ctx context.Context, e recoveryResult) {
	p := s.assigned.parts[e.topicPartition]
	if p == nil || p.phase != recovering || p.token != e.token {
		return
	}
	p.stopRecovery = nil
	s.at("recovery ended")
	switch schema, awaitsSchema := errors.AsType[*topics.SchemaError](e.err); {
	case awaitsSchema:
		s.classifier.awaitSchema(p, schema)
	case e.probed != nil && e.err == nil:
		p.probed = e.probed
		p.retry(0)
	case errors.Is(e.err, errOutputsGone):
		s.assigned.block(p, blockedOutputsGone, e.err.Error())
	case errors.Is(e.err, ledger.ErrDenied), errors.Is(e.err, ledger.ErrUnavailable):
		s.retries.noteFailedWrite("learning", e.err)
		p.retry(time.Second)
	case e.err != nil:
		s.log.Warn("recovery failed; resolving the start offset again", "topic", p.topic, "partition", p.partition, "error", e.err)
		p.retry(time.Second)
	default:
		if e.report != nil {
			e.report()
		}
		p.Loaded(e.seq, e.decided, e.at)
		b, err := s.cluster.rawBounds(ctx, []*part{p})
		if err != nil {
			s.log.Warn("listing offsets after recovery failed; resolving the start offset again", "error", err)
			p.retry(time.Second)
			return
		}
		s.startAt(ctx, p, e.at, b, e.outs)
		if err := s.saveOutputEnds(ctx, p, nil); err != nil {
			s.log.Warn("saving output end offsets after recovery failed; resolving the start offset again", "error", err)
			return
		}
		if err := s.launch(ctx, []*part{p}); err != nil {
			s.log.Warn("starting a partition after recovery failed; resolving the start offset again", "error", err)
		}
	}
}
