package inbox

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/url"
	"time"

	"dedupledger/client"
	"dedupledger/inbox/marks"
)

const withdrawTimeout = 30 * time.Second

// LedgerMarks keeps marks in the ledger, through its HTTP API, for the scope's window.
//
// Other copies of a message are skipped. The same delivery runs again, because the ledger
// cannot know whether its handler finished before a crash.
type LedgerMarks struct {
	Client *client.Client
	// Scope is a "tenant:flow" reserved for marks.
	Scope string
}

// Handle implements [Marks].
func (m *LedgerMarks) Handle(ctx context.Context, consumer, id, delivery string, fn func(context.Context) error) (bool, error) {
	if err := marks.CheckNames(consumer, id); err != nil {
		return false, err
	}
	if delivery == "" {
		return false, fmt.Errorf("%w: the delivery is empty", ErrInvalid)
	}
	key, attempt := url.QueryEscape(consumer)+"/"+url.QueryEscape(id), IdempotencyKey(consumer, id, delivery)
	verdict, err := m.Client.CheckAndRegister(ctx, &client.CheckRequest{
		Scope: m.Scope, Key: key, Attempt: &attempt, Durability: new("strict"),
		PayloadSHA256: fmt.Sprintf("%x", sha256.Sum256(nil)),
	})
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	if verdict.Status != client.StatusNew {
		return false, nil
	}
	failure := marks.Call(ctx, fn)
	if failure == nil {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawTimeout)
	defer cancel()
	withdrawal := &client.WithdrawRequest{Scope: m.Scope, Key: key, Attempt: attempt}
	if err := m.Client.Post(ctx, "/v1/withdraw", withdrawal, &client.Withdrawal{}); err != nil {
		// The mark stays, but this delivery still gets NEW.
		return false, fmt.Errorf("%w; withdrawing the mark: %w", failure, err)
	}
	return false, failure
}
