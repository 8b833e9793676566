package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/inbox"
	"dedupledger/outbox"
)

const (
	fixtures = `create table effect (id text primary key);
		insert into dedup_outbox_counter values ('bare', '', null, 0)`
	insertEffect = `insert into effect values ($1)`

	// The bare variants make Put's writes in one statement, without checks or envelope.
	bareInsert = `insert into dedup_outbox (partner, intention, key, envelope, payload, headers, input_sha256) `
	bareUUID   = bareInsert + `values ('bare', $1, gen_random_uuid(), 'none', $2, '{}', $3)`
	bareCount  = `with c as (update dedup_outbox_counter set value = value + 1 where partner = 'bare' and series = '' returning value) ` +
		bareInsert + `select 'bare', $1, value, 'none', $2, '{}', $3 from c`
)

// payload returns about 1 KB.
func payload(e outbox.Envelope) []byte {
	if e == outbox.X12 {
		return []byte("ISA*00*          *00*          *ZZ*ACMEBUYER      *01*009876543      *261102*0930*^*00501**0*P*:~" +
			strings.Repeat("PO1*1*5*EA*9.95**BP*4711~", 36) + "IEA*1*~")
	}
	return []byte("UNB+UNOC:3+4098765000014:14+4012345000023:14+261102:0930+'" + strings.Repeat("LIN+1++4000862141404:SRS'", 38) + "UNZ+1+'")
}

// alternate times two kinds of transaction in turns, on one connection.
func (b *bench) alternate(name string, ours, bare func(id string) error) error {
	var spent [2]time.Duration
	const warmUp = 20
	for n := -warmUp; n < b.transactions; n++ {
		for i, variant := range []func(string) error{ours, bare} {
			start := time.Now()
			if err := variant(fmt.Sprint(name, i, n)); err != nil {
				return err
			}
			if n >= 0 {
				spent[i] += time.Since(start)
			}
		}
	}
	report(name+" / bare", b.transactions, spent[0], spent[1], 0.6)
	return nil
}

// withEffect runs write and one business insert in a transaction.
func (b *bench) withEffect(ctx context.Context, write func(tx pgx.Tx, id string) error) func(string) error {
	return func(id string) error {
		return pgx.BeginFunc(ctx, b.pool, func(tx pgx.Tx) error { return errors.Join(write(tx, id), execute(ctx, tx, insertEffect, id)) })
	}
}

func (b *bench) put(ctx context.Context, e outbox.Envelope) error {
	if err := outbox.SetAgreement(ctx, b.pool, outbox.Agreement{Partner: string(e), Envelope: e}); err != nil {
		return err
	}
	body, bare := payload(e), bareCount
	if e == outbox.None {
		bare = bareUUID
	}
	return b.alternate("Put "+string(e), b.withEffect(ctx, func(tx pgx.Tx, id string) error {
		_, err := outbox.Put(ctx, tx, outbox.Message{Partner: string(e), Intention: id, Payload: body})
		return err
	}), b.withEffect(ctx, func(tx pgx.Tx, id string) error { return execute(ctx, tx, bare, id, body, body[:32]) }))
}

func (b *bench) handle(ctx context.Context) error {
	box := inbox.New(b.pool)
	return b.alternate("Handle", func(id string) error {
		_, err := box.Handle(ctx, "ours", id, func(ctx context.Context, tx pgx.Tx) error { return execute(ctx, tx, insertEffect, id) })
		return err
	}, b.withEffect(ctx, func(tx pgx.Tx, id string) error {
		return execute(ctx, tx, `insert into dedup_inbox values ('bare', $1)`, id)
	}))
}
