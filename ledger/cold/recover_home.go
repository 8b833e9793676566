package cold

import (
	"context"
	"encoding/json"

	"github.com/google/uuid"

	"dedupledger/internal/core/installation"
)

// Home describes whose installation the database is, for a caller that reaches it at these addresses.
func (s ActionStore) Home(ctx context.Context, addresses []string) (*installation.Home, error) {
	h := new(installation.Home)
	if err := s.ask(ctx, "reading whose installation this database is", h, `select dedup_read_home(to_jsonb($1::text[]))`, addresses); err != nil {
		return nil, err
	}
	return h, nil
}

// ClaimHome records the database as the ledger's home.
func (s ActionStore) ClaimHome(ctx context.Context, c *installation.Claim) error {
	var done bool
	doc, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return s.ask(ctx, "recording the ledger's home", &done, `select true from dedup_claim_home($1::text::jsonb)`, string(doc))
}

// NoteTakeover stores that another database has taken over the ledger in that generation.
func (s ActionStore) NoteTakeover(ctx context.Context, ledgerID uuid.UUID, generation int64) error {
	var done bool
	return s.ask(ctx, "noting a takeover", &done, `select true from dedup_note_takeover($1::text::uuid, $2)`, ledgerID.String(), generation)
}

// MarkCopy keeps a database that is not the home from taking over later.
func (s ActionStore) MarkCopy(ctx context.Context, addresses []string) error {
	return s.run(ctx, "marking the database as a copy", `select dedup_mark_copy($1::jsonb)`, addresses)
}
