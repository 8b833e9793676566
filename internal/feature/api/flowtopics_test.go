package api

import (
	"context"

	"dedupledger/ledger"
)

func (*fakeReviews) FlowTopics(context.Context, ledger.Tenants, []string) (map[string][]string, error) {
	return map[string][]string{}, nil
}
