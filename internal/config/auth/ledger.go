package auth

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/keys/rules"
)

// storeTimeout bounds what a silent PostgreSQL adds to a request of the console.
const storeTimeout = 2 * time.Second

var errNotOpen = errors.New("auth: the ledger's secret has not been read yet")

// Store is the part of PostgreSQL that the servers of a ledger share for access.
type Store interface {
	Access(ctx context.Context) (secret string, signedOut []string, err error)
	SignOut(ctx context.Context, session string, expires time.Time) error
	SignedOut(ctx context.Context, session string) (bool, error)
}

// Ledger keeps what a Store last said, so that the console can show an outage of PostgreSQL.
// Until Open, it knows no secret.
type Ledger struct {
	state   atomic.Pointer[ledgerState]
	failing atomic.Bool // the last Reload failed
}

type ledgerState struct {
	store     Store
	secret    string
	tokens    *TokenSet // the secret, as the token of LocalName
	signedOut []string
}

// Open reads the store for the first time.
func (l *Ledger) Open(ctx context.Context, store Store) error {
	secret, signedOut, err := store.Access(ctx)
	l.failing.Store(err != nil)
	if err != nil {
		return err
	}
	tokens := &TokenSet{entries: []entry{{client: localClient(), sum: sha256.Sum256([]byte(secret))}}}
	l.state.Store(&ledgerState{store: store, secret: secret, tokens: tokens, signedOut: signedOut})
	return nil
}

// Watch follows a renewed secret and other servers' sign-outs until ctx ends. Call it after Open.
func (l *Ledger) Watch(ctx context.Context) {
	for range wait.Ticks(ctx, reloadInterval) {
		l.Reload(ctx)
	}
}

// Reload reads the store again. After a failure, the previous state stays.
func (l *Ledger) Reload(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	_ = l.Open(ctx, l.state.Load().store) // the probe of PostgreSQL logs an outage
}

// Secret returns the ledger's secret.
func (l *Ledger) Secret() (string, error) {
	state := l.state.Load()
	if state == nil {
		return "", errNotOpen
	}
	return state.secret, nil
}

func (l *Ledger) tokens() *TokenSet {
	if state := l.state.Load(); state != nil {
		return state.tokens
	}
	return &TokenSet{}
}

// signedOut asks PostgreSQL, because another server may have ended the session a moment ago.
// In an outage, the sign-outs that were last read decide.
func (l *Ledger) signedOut(ctx context.Context, session string) (bool, error) {
	state := l.state.Load()
	if state == nil {
		return false, errNotOpen
	}
	known := slices.Contains(state.signedOut, session)
	if known || l.failing.Load() {
		return known, nil
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	ended, err := state.store.SignedOut(ctx, session)
	return err == nil && ended, nil
}

func (l *Ledger) signOut(ctx context.Context, session string, expires time.Time) error {
	state := l.state.Load()
	if state == nil {
		return errNotOpen
	}
	if err := state.store.SignOut(ctx, session, expires); err != nil {
		return fmt.Errorf("signing out: %w", err)
	}
	return nil
}

// localClient has every right.
func localClient() Client {
	all, _ := rules.NewTenants("*") // a valid glob
	return Client{Name: LocalName, Tenants: all, Roles: Roles()}
}
