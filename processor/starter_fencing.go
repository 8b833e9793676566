package processor

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/ledger"
)

// fence writes a new fencing token for each partition and returns those whose
// group offset has not changed since it was read. A token alone would let a stale
// session register:
//
//	filter 1 stalls and its partition moves to filter 0
//	filter 0 registers a batch in which R is a duplicate of N
//	filter 1 resumes, has its token rejected and reads the group offset
//	filter 0 commits the batch, and N's window expires
//	filter 1 writes a new token and registers the batch again: R is NEW
//	filter 1 finds that it has left the group and commits nothing
//
// R is in duplicates, yet later copies count as duplicates of R, so none reaches
// clean. After writing its token a session therefore confirms its membership and
// rereads the offset. By then another session's transaction is rejected by the
// group (KIP-447), still open and awaited, or visible in the offset.
//
// On error, the partitions fenced so far proceed and the rest wait.
func (s *starter) fence(ctx context.Context, ready []*part, offsets map[*part]groupOffset) ([]*part, error) {
	if ours, err := s.member(ctx, ready); !ours {
		return nil, err
	}
	fenced, failed := s.fenceAll(ctx, ready)
	if len(fenced) == 0 {
		return nil, failed
	}
	if ours, err := s.member(ctx, fenced); !ours {
		return nil, errors.Join(err, failed)
	}
	same, err := s.unchanged(ctx, fenced, offsets)
	return same, errors.Join(err, failed)
}

func (s *starter) fenceAll(ctx context.Context, ready []*part) (fenced []*part, err error) {
	for _, p := range ready {
		done, err := s.fenceOne(ctx, p)
		if err != nil {
			return fenced, err
		}
		if done {
			fenced = append(fenced, p)
		}
	}
	return fenced, nil
}

func (s *starter) positionKey(p *part) ledger.PositionKey {
	return ledger.PositionKey{Partition: p.id, Topic: p.topic, Group: s.cfg.Group}
}

// fenceOne writes one fencing token. It blocks a partition that belongs to another
// group.
func (s *starter) fenceOne(ctx context.Context, p *part) (bool, error) {
	token := ledger.NewFencingToken()
	row, found, err := s.cfg.Ledger.Positions.Fence(ctx, s.positionKey(p), token)
	var other *ledger.OtherGroupError
	switch {
	case errors.As(err, &other):
		s.assigned.block(p, blockedGroup, fmt.Sprintf("filtered by group %q, not %q", other.Owner, s.cfg.Group))
		return false, nil
	case err != nil:
		return false, fmt.Errorf("writing the fencing token of %s/%d: %w", p.topic, p.partition, err)
	}
	p.fenced(token, &row, found)
	s.at("partition claimed")
	return true, nil
}

// member reports whether this session still owns the partitions. If not, they stay
// pending until the client's next heartbeat revokes them.
func (s *starter) member(ctx context.Context, ps []*part) (bool, error) {
	err := s.kafka.heartbeat(ctx, s.cfg.Group)
	if err == nil && s.kafka.has(ps) {
		s.at("membership confirmed")
		return true, nil
	}
	for _, p := range ps {
		p.retry(pendingWait)
	}
	if err == nil || staleMember(err) {
		s.log.Debug("partitions were reassigned to another member", "partitions", len(ps), "error", err)
		return false, nil
	}
	return false, fmt.Errorf("confirming group membership: %w", err)
}

// staleMember reports whether err means that the group has dropped this session.
func staleMember(err error) bool {
	return errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration) || errors.Is(err, kerr.FencedInstanceID)
}

// unchanged returns the partitions whose group offset still equals before.
func (s *starter) unchanged(ctx context.Context, fenced []*part, before map[*part]groupOffset) (same []*part, err error) {
	now, err := s.cluster.groupOffsets(ctx, fenced)
	if err != nil {
		return nil, err
	}
	for _, p := range fenced {
		if g, stable := now[p]; !stable || g != before[p] {
			p.retry(pendingWait)
			continue
		}
		same = append(same, p)
	}
	s.at("group offsets confirmed")
	return same, nil
}
