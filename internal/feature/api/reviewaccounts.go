package api

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const (
	maxAccountChecks = 1000 // of one request
	maxKnownAccounts = 50_000
)

// knownAccounts remembers which held copies have a changed account, because every open queue asks
// several times a minute. It only orders the queue: a release checks again.
type knownAccounts struct {
	mu      sync.Mutex
	changed map[comparedCopy]bool
}

// comparedCopy is a held copy, and the revision of what it was compared with.
type comparedCopy struct {
	origin   ledger.Origin
	revision int64
}

func (k *knownAccounts) get(c comparedCopy) (changed, known bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	changed, known = k.changed[c]
	return changed, known
}

func (k *knownAccounts) put(c comparedCopy, changed bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.changed == nil || len(k.changed) >= maxKnownAccounts {
		k.changed = map[comparedCopy]bool{}
	}
	k.changed[c] = changed
}

type accountsInput struct {
	ReviewInput
	Limit int `query:"limit" minimum:"1" maximum:"1000" default:"1000" doc:"compare only the oldest so many copies. The result also has later ones that an earlier request has compared"`
}

func (s *server) changedAccountsRoute() {
	handle(s, &huma.Operation{
		OperationID: "changedAccounts", Method: http.MethodGet, Path: "/v1/review/accounts", Middlewares: s.readsRecords(s.work.requests),
		Summary:     "List the open items whose bank account or payee has changed",
		Description: "It compares each changed copy once, and reveals no part of a payload. After a 503, the next request goes on where this one stopped.",
	}, auth.RoleRead, s.changedAccounts, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) changedAccounts(ctx context.Context, in *accountsInput) (*output[client.ChangedAccounts], error) {
	in.Section = "changes"
	f, problem := s.reviewFilter(&in.ReviewInput, clientOf(ctx))
	if problem != nil {
		return nil, problem
	}
	reading, cancel := context.WithTimeout(records.KeepBatches(ctx), accountsTime)
	defer cancel()

	out := client.ChangedAccounts{Items: []client.ReviewItem{}}
	q := &review.ItemsQuery{Filter: f, Limit: ledger.MaxPage}
	for first := 0; first < maxAccountChecks; first += ledger.MaxPage {
		page, events, err := s.openItems(ctx, q)
		if err != nil {
			return nil, s.queryProblem(ctx, err)
		}
		for i := range events.Items {
			item := &page.Body.Items[i]
			changed, known, err := s.hasChangedAccount(reading, &events.Items[i], item.Revision, first+i < in.Limit)
			switch {
			case err != nil:
				return nil, newProblem(client.CodeRecordsUnavailable, "Not every bank account could be checked just now.")
			case !known:
				out.Unchecked++
			case changed:
				out.Items = append(out.Items, *item)
			}
		}

		q.Cursor = events.Next
		if q.Cursor == "" {
			break
		}
	}

	out.Capped = q.Cursor != ""
	return &output[client.ChangedAccounts]{out}, nil
}

// hasChangedAccount fails only if a retry may tell more.
func (s *server) hasChangedAccount(ctx context.Context, item *ledger.RecordEvent, revision int64, mayCompare bool) (changed, known bool, err error) {
	o := item.Origin
	if o.Ingress != ledger.IngressKafka || s.cfg.Actions == nil {
		return false, true, nil
	}
	compared := comparedCopy{o, revision}
	if changed, known = s.accounts.get(compared); known || !mayCompare {
		return changed, known, nil
	}

	raw := topics.RecordAddress{Topic: o.Topic.String(), Partition: o.Partition, Offset: o.Offset}
	result, err := s.compareWithOriginal(ctx, raw, item)
	if isOutage(ctx, err) {
		return false, false, err
	}
	changed = result.Bank == client.BankChanged
	s.accounts.put(compared, changed)
	return changed, true, nil
}

// isOutage reports whether a comparison has failed for a cause that will pass.
func isOutage(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() != nil || errors.Is(err, records.ErrUnavailable) || errors.Is(err, ledger.ErrUnavailable)
}
