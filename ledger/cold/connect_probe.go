package cold

import (
	"context"
	"fmt"
	"time"

	"github.com/google/uuid"

	"dedupledger/internal/base/pgtimeout"
	"dedupledger/ledger"
)

const probeName = "dedup-doctor"

// Probe registers a new key and a repeat as the filter does, and again as the API does, in
// a transaction that it rolls back. Its scopes and partition are random, so no
// registration waits for their locks. It also tries the filter's look-up and the connection of searches.
func Probe(ctx context.Context, c Config) error {
	c.MaxConns = 2 // the transaction, and reads beside it
	l, err := Open(ctx, c)
	if err != nil {
		return err
	}
	defer l.Close()
	if err := l.probeReads(ctx); err != nil {
		return err
	}

	if l.pinned, err = l.pool.Acquire(ctx); err != nil {
		return classify("connecting to PostgreSQL", err)
	}
	defer l.pinned.Release() // closes the connection if the transaction is still open
	if _, err := l.pinned.Exec(ctx, pgtimeout.BeginWrite); err != nil {
		return classify("beginning a transaction", err)
	}
	defer func() { _, _ = l.pinned.Exec(ctx, "rollback") }()
	if err := l.probeRecords(ctx); err != nil {
		return err
	}
	return l.probeRequests(ctx)
}

func (l *Ledger) probeReads(ctx context.Context) error {
	key := ledger.Key{Scope: probeName + ":" + probeName, Key: "hdr:probe"}
	if _, err := l.SamePayload(ctx, []ledger.Lookup{{Keys: []ledger.Key{key}, HashMode: ledger.HashRaw}}); err != nil {
		return err
	}

	if _, err := l.search.Pool.Exec(ctx, "select from dedup_meta"); err != nil {
		return classify("connecting for searches and the review queue", err)
	}
	return nil
}

func (l *Ledger) probeRecords(ctx context.Context) error {
	a := ledger.Advance{Partition: ledger.Partition{Topic: ledger.TopicID(uuid.New())}, Token: ledger.NewFencingToken()}
	if _, err := l.OpenPosition(ctx, ledger.PositionKey{Partition: a.Partition, Topic: probeName, Group: probeName}, a.Token, a.Decided, nil); err != nil {
		return err
	}
	if _, _, err := l.MarkInSync(ctx, []ledger.Advance{a}); err != nil {
		return err
	}
	return probeKey("record", func(r ledger.Registration) (ledger.Verdict, error) {
		r.Origin = ledger.Origin{Ingress: ledger.IngressKafka, Topic: a.Partition.Topic, Offset: a.Decided.Offset}
		a.NewD.Offset++
		out, err := l.Register(ctx, &ledger.Chunk{Ingress: ledger.IngressKafka, Advances: []ledger.Advance{a}, Registrations: []ledger.Registration{r}})
		if err != nil {
			return 0, err
		}
		a.Seq = out.Seqs[0]
		a.Decided = a.NewD
		a.Committed = a.NewD
		verdict, _ := ledger.JudgeResult(&r, &out.Results[0])
		return verdict, l.Flush(ctx, []ledger.Advance{a})
	})
}

func (l *Ledger) probeRequests(ctx context.Context) error {
	return probeKey("API request", func(r ledger.Registration) (ledger.Verdict, error) {
		r.Origin = ledger.Origin{Ingress: ledger.IngressAPI, Client: probeName, Attempt: uuid.NewString()}
		out, err := l.RegisterRequests(ctx, []ledger.Request{{Registration: r, Named: true, AllowedIngress: "api"}})
		if err != nil {
			return 0, err
		}
		return out.Results[0].Verdict, nil
	})
}

// probeKey registers one key twice and requires NEW, then SEEN.
func probeKey(what string, decide func(ledger.Registration) (ledger.Verdict, error)) error {
	scope := probeName + ":" + uuid.NewString()
	r := ledger.Registration{TenantFlow: scope, Keys: []ledger.Key{{Scope: scope, Key: "hdr:probe", Window: time.Hour}}, HashMode: ledger.HashRaw}
	for _, want := range []ledger.Verdict{ledger.New, ledger.Seen} {
		switch got, err := decide(r); {
		case err != nil:
			return fmt.Errorf("registering a %s %s: %w", want, what, err)
		case got != want:
			return fmt.Errorf("a %s %s got the verdict %s: look for triggers or row security on dedup_ledger", want, what, got)
		}
	}
	return nil
}
