package try

import (
	"context"
	"fmt"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/idcheck"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/setup"
	"dedupledger/topics"
)

// Propose returns flags under which `dedup init` accepts the report's UnreadID, or the remedy that the
// check names for it. It adds to the report what the check has said, and returns false if nothing passes.
func Propose(ctx context.Context, read setup.ReadLatest, c *config.Config, w setup.Wanted, r *Report) (setup.Wanted, bool, error) {
	const rounds = 4 // an ID can gain a tenant, gain a part, and lose the record key
	next := idcheck.Remedy{ID: r.UnreadID}
	for range rounds {
		if err := follow(&w, next); err != nil {
			return w, false, err
		}
		tried, err := setup.ForTry(ctx, c, r.Topic, w)
		if err != nil {
			return w, false, err
		}
		trial, err := read(ctx, tried, r.Topic)
		if err != nil {
			return w, false, err
		}

		refusal := trial.Check.Refusal
		switch {
		case trial.Check.Tenant != "" && w.Tenant == "" && w.ID.Extractor != rules.IDDebezium:
			next = idcheck.Remedy{Tenant: trial.Check.Tenant}
			continue
		case refusal == nil:
			r.Check = &trial.Check
			r.UnreadID = w.ID.String()
			return w, true, nil
		}

		r.Findings = append(r.Findings, fmt.Sprintf("--id %s would be refused: %s", setup.ShellWord(w.ID.String()), refusal))
		next = refusal.Remedy
		if isUndecided := len(next.Ignore) > 0; isUndecided || next.ID+next.Tenant == "" {
			break
		}
	}
	r.UnreadID = ""
	r.Undecided = "No ID that the sample supports would be accepted, so no command follows.\n" + askProducer
	return w, false, nil
}

// follow changes the flags. The record key is left to init, unless a tenant keeps init from adding it.
func follow(w *setup.Wanted, remedy idcheck.Remedy) (err error) {
	if remedy.Tenant != "" {
		w.Tenant, err = topics.ParseTenantSource(remedy.Tenant)
		if err != nil {
			return err
		}
	}
	if remedy.ID != "" {
		w.ID, err = rules.ParseID(remedy.ID)
		w.ID.WithRecordKey = w.ID.WithRecordKey && w.Tenant != ""
	}
	return err
}
