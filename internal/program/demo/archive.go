package demo

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/feature/archive"
	"dedupledger/internal/feature/archive/store"
)

const (
	oldMonth    = "2019-03"
	oldInvoices = 200
)

// The ledger's clock cannot be set back, so the rows are inserted as if imported.
const oldRowsSQL = `
insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
select dedup_digest($1::text, key), at, at, at + interval '30 days', 3, $1::text, key, sha256(payload), 'raw', 'edifact'
from unnest($2::text[], $3::bytea[]) with ordinality m (key, payload, n),
     lateral (select timestamptz '` + oldMonth + `-15 14:02Z' + n * interval '1 second' as at) t`

// oldInvoice is the first partner's nth invoice of oldMonth.
func oldInvoice(n int) (key string, payload []byte) {
	control := strconv.Itoa(19001 + n)
	key = docalias.Prefix + gln(0) + ":14/" + hubGLN + ":14/INVOIC:380/RE" + control + "/2019/9@" + gln(0)
	return key, []byte(strings.ReplaceAll(string(invoice(gln(0), control, 1+n%9)), "261129", "190315"))
}

// archiveOldMonth generates oldMonth and moves it to the archive, as `dedup archive run` does.
func (d *demo) archiveOldMonth(ctx context.Context) error {
	conn, err := pgx.Connect(ctx, d.services.Database.OwnerURL)
	if err != nil {
		return fmt.Errorf("connecting to the ledger: %w", err)
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }() // frees the archive lock
	keys, payloads := make([]string, oldInvoices), make([][]byte, oldInvoices)
	for n := range oldInvoices {
		keys[n], payloads[n] = oldInvoice(n)
	}
	if _, err = conn.Exec(ctx, "select dedup_month('"+oldMonth+"-15')"); err == nil {
		_, err = conn.Exec(ctx, oldRowsSQL, partners()[0].scope, keys, payloads)
	}
	if err != nil {
		return fmt.Errorf("generating %s: %w", oldMonth, err)
	}
	a := &archive.Archive{Conn: conn, Store: store.NewDir(d.filter.archive), AllowEphemeral: true, Actor: "demo"}
	return await(ctx, func() (bool, error) {
		_, err := a.Run(ctx, archive.RunOptions{Month: oldMonth})
		if errors.Is(err, archive.ErrBusy) { // the stopped filter's session has not ended yet
			return false, nil
		}
		return true, err
	})
}
