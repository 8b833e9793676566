package outbox

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/jackc/pgx/v5"

	"dedupledger/outbox/internal/receipts"
)

// MaxReceiptFile is the size limit of a receipt file in bytes.
const MaxReceiptFile = 8 << 20

// FileReceipt is one receipt of a file, and what became of it.
type FileReceipt struct {
	// Kind is CONTRL, TA1, 997, 999 or MDN.
	Kind string `json:"kind"`
	// Reference is the control number, the group as GS01/GS06, or the Message-ID that it names.
	Reference string `json:"reference"`
	// RejectCode is empty if the receipt is positive, or says "duplicate" to a resend.
	RejectCode string `json:"rejectCode"`
	// Partner and Key are empty if no single message matches.
	Partner string    `json:"partner"`
	Key     string    `json:"key"`
	Result  AckResult `json:"result"`
}

// AckFile records the CONTRL, TA1, 997, 999 or MDN receipts in a file. It matches them by
// control number and the IDs of both parties, or by Message-ID; partner may be empty. It does
// not verify signatures. A file that is malformed or too large changes nothing and returns
// [ErrBadReceipt]. It is safe to repeat.
func AckFile(ctx context.Context, db DB, partner string, file io.Reader) ([]FileReceipt, error) {
	data, err := io.ReadAll(io.LimitReader(file, MaxReceiptFile+1))
	if err != nil {
		return nil, fmt.Errorf("outbox: reading the receipt: %w", err)
	}
	if len(data) > MaxReceiptFile {
		return nil, fmt.Errorf("%w: the file exceeds 8 MiB", ErrBadReceipt)
	}
	found, err := receipts.Read(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadReceipt, err)
	}
	var results []FileReceipt
	for _, r := range found {
		result, err := ackReceipt(ctx, db, partner, r)
		if err != nil {
			return results, classify(err)
		}
		results = append(results, result)
	}
	return results, nil
}

func ackReceipt(ctx context.Context, db DB, partner string, r receipts.Receipt) (FileReceipt, error) {
	result := FileReceipt{Kind: r.Kind, Reference: r.Reference, RejectCode: r.RejectCode}
	matches, reason, err := match(ctx, db, partner, r)
	if err != nil || len(matches) != 1 {
		result.Result = reason
		return result, err
	}
	m, group := matches[0], ""
	if r.NamesGroup() {
		group = r.Reference
	}
	result.Partner, result.Key = m.partner, m.key
	var ownDuplicate bool
	err = db.QueryRow(ctx, `select * from dedup_outbox_take_receipt($1, $2, $3, $4)`, m.id, r.Level, r.RejectCode, group).Scan(&result.Result, &ownDuplicate)
	if ownDuplicate {
		result.RejectCode = ""
	}
	return result, err
}

// candidate is a message with the number that a receipt names.
type candidate struct {
	id           int64
	partner, key string
}

// match returns the messages that a receipt may be for, and the result if they are not exactly one.
// A finished message counts too: its receipt may come twice, and must not finish another.
func match(ctx context.Context, db DB, partner string, r receipts.Receipt) (matches []candidate, reason AckResult, err error) {
	rows, err := queryCandidates(ctx, db, r)
	if err != nil {
		return nil, "", err
	}
	defer rows.Close()
	reason = AckUnknown
	for len(matches) < 2 && rows.Next() {
		var c candidate
		var attempted bool
		var head []byte
		if err := rows.Scan(&c.id, &c.partner, &c.key, &attempted, &head); err != nil {
			return nil, "", err
		}
		switch {
		case partner != "" && c.partner != partner, !r.Answers(head):
			if reason == AckUnknown {
				reason = AckForeign
			}
		case !attempted:
			reason = AckUnsent
		default:
			matches = append(matches, c)
		}
	}
	if len(matches) > 1 {
		reason = AckAmbiguous
	}
	rows.Close()
	return matches, reason, rows.Err()
}

func queryCandidates(ctx context.Context, db DB, r receipts.Receipt) (pgx.Rows, error) {
	const columns = `select id, partner, key, attempts > 0, substr(payload, 1, 2048) from dedup_outbox o where not key_reused and `
	switch {
	case r.NamesGroup():
		return db.Query(ctx, columns+`groups @> array[$1::text] and groups is not null
			and coalesce(finished_at > now() - (select key_window from dedup_outbox_agreement where partner = o.partner), true)`, r.Reference)
	case r.Kind == receipts.MDN:
		key, _, _ := strings.Cut(r.Reference, "+")
		return db.Query(ctx, columns+`key = $1 and headers ->> 'Message-ID' = $2`, key, "<"+r.Reference+">")
	case r.Kind == receipts.TA1:
		return db.Query(ctx, columns+`key = $1 and envelope = 'x12'`, r.Reference)
	}
	return db.Query(ctx, columns+`key = $1 and envelope = 'edifact'`, r.Reference)
}
