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
	changed map[ledger.Origin]bool
}

func (k *knownAccounts) get(o ledger.Origin) (changed, known bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	changed, known = k.changed[o]
	return changed, known
}

func (k *knownAccounts) put(o ledger.Origin, changed bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.changed == nil || len(k.changed) >= maxKnownAccounts {
		k.changed = map[ledger.Origin]bool{}
	}
	k.changed[o] = changed
}

func (s *server) changedAccountsRoute() {
	handle(s, &huma.Operation{
		OperationID: "changedAccounts", Method: http.MethodGet, Path: "/v1/review/accounts", Middlewares: s.readsRecords(s.work.requests),
		Summary:     "List the open items whose bank account or payee has changed",
		Description: "It compares each changed copy once, and reveals no part of a payload. After a 503, the next request goes on where this one stopped.",
	}, auth.RoleRead, s.changedAccounts, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) changedAccounts(ctx context.Context, in *ReviewInput) (*output[client.ChangedAccounts], error) {
	in.Section = "changes"
	f, problem := s.reviewFilter(in, clientOf(ctx))
	if problem != nil {
		return nil, problem
	}
	reading, cancel := context.WithTimeout(records.KeepBatches(ctx), accountsTime)
	defer cancel()

	var found []ledger.RecordEvent
	q := &review.ItemsQuery{Filter: f, Limit: ledger.MaxPage}
	for range maxAccountChecks / ledger.MaxPage {
		page, err := s.cfg.Console.Reviews.Items(ctx, q)
		if err != nil {
			return nil, s.queryProblem(ctx, err)
		}
		for i := range page.Items {
			changed, err := s.hasChangedAccount(reading, &page.Items[i])
			if err != nil {
				return nil, newProblem(client.CodeRecordsUnavailable, "Not every bank account could be checked just now.")
			}
			if changed {
				found = append(found, page.Items[i])
			}
		}
		if q.Page.Cursor = page.Next; page.Next == "" {
			break
		}
	}

	listed := s.itemsPage(&ledger.RecordEvents{Items: found})
	return &output[client.ChangedAccounts]{client.ChangedAccounts{Items: listed.Body.Items, Capped: q.Page.Cursor != ""}}, nil
}

// hasChangedAccount fails only if a retry may tell more.
func (s *server) hasChangedAccount(ctx context.Context, item *ledger.RecordEvent) (bool, error) {
	o := item.Origin
	if changed, known := s.accounts.get(o); known || o.Ingress != ledger.IngressKafka || s.cfg.Actions == nil {
		return changed, nil
	}
	raw := topics.RecordAddress{Topic: o.Topic.String(), Partition: o.Partition, Offset: o.Offset}
	result, err := s.compareWithOriginal(ctx, raw, item)
	if isOutage(ctx, err) {
		return false, err
	}
	changed := result.Bank == client.BankChanged
	s.accounts.put(o, changed)
	return changed, nil
}

// isOutage reports whether a comparison has failed for a cause that will pass.
func isOutage(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() != nil || errors.Is(err, records.ErrUnavailable) || errors.Is(err, ledger.ErrUnavailable)
}
