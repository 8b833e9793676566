package resume

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/consumergroup"
)

// ClientIDPrefix and its transactional ID make the client ID of a session.
const ClientIDPrefix = "dedup-ledger-"

const (
	ongoing        = "Ongoing" // the state of an open transaction
	abandonedLimit = 10 * time.Second
)

// AbortAbandoned aborts the open transactions of sessions that are no longer in the group.
// Until its successor starts or it times out, a dead process's transaction blocks the
// group's offsets and every consumer of its outputs. If this fails, that wait remains.
func AbortAbandoned(ctx context.Context, cl *kgo.Client, group string, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, abandonedLimit)
	defer cancel()
	all, err := abandoned(ctx, kadm.NewClient(cl), group)
	for _, t := range all {
		if failed := fenceProducer(ctx, cl, &t); failed != nil {
			err = errors.Join(err, failed)
		} else {
			log.Info("aborting the open transaction of a session that left the group", "transactional_id", t.TxnID)
		}
	}
	if err != nil {
		log.Debug("looking for abandoned transactions failed", "error", err)
	}
}

// abandoned reads the members last, so a session that began its transaction as a member
// is missing only if it has left.
func abandoned(ctx context.Context, adm *kadm.Client, group string) ([]kadm.DescribedTransaction, error) {
	listed, err := adm.ListTransactions(ctx, nil, []string{ongoing}) // partial while a broker is down
	ours := sessionIDs(group)
	ids := slices.DeleteFunc(listed.TransactionalIDs(), func(id string) bool { return !ours.MatchString(id) })
	if len(ids) == 0 {
		return nil, err
	}
	open, err := adm.DescribeTransactions(ctx, ids...)
	if err != nil {
		return nil, fmt.Errorf("describing transactions: %w", err)
	}
	g, err := consumergroup.Describe(ctx, adm, group)
	if err != nil {
		return nil, err
	}
	return withoutMember(open.Sorted(), g.Members, ours), nil
}

// sessionIDs matches the results of processor.TransactionalID for one group, and no other group's.
func sessionIDs(group string) *regexp.Regexp {
	return regexp.MustCompile(`^` + regexp.QuoteMeta(group) + `-\d+-\d+$`)
}

// withoutMember returns the open transactions that belong to no member. It returns none if
// a member does not reveal its transactional ID.
func withoutMember(all []kadm.DescribedTransaction, members []kadm.DescribedGroupMember, ours *regexp.Regexp) []kadm.DescribedTransaction {
	present := map[string]bool{}
	for i := range members {
		id := strings.TrimPrefix(members[i].ClientID, ClientIDPrefix)
		if instance := members[i].InstanceID; instance != nil {
			id = *instance
		}
		if !ours.MatchString(id) {
			return nil
		}
		present[id] = true
	}
	return slices.DeleteFunc(all, func(t kadm.DescribedTransaction) bool {
		return t.Err != nil || t.State != ongoing || present[t.TxnID]
	})
}

// fenceProducer makes the coordinator abort t, as at its timeout. Naming the epoch (KIP-360)
// spares a successor that has taken the transactional ID meanwhile and has no open transaction.
func fenceProducer(ctx context.Context, cl *kgo.Client, t *kadm.DescribedTransaction) error {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &t.TxnID, t.TimeoutMillis
	req.ProducerID, req.ProducerEpoch = t.ProducerID, t.ProducerEpoch
	resp, err := req.RequestWith(ctx, cl)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil && !errors.Is(err, kerr.ConcurrentTransactions) { // the abort has begun
		return fmt.Errorf("fencing %s: %w", t.TxnID, err)
	}
	return nil
}
