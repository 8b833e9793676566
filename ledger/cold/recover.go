package cold

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

var learn = newFunction("dedup_learn", "seq, d_epoch, d_offset", 39)

// Recover applies a recovery batch in one statement and returns the new seq and decided
// offset. Repeating it changes only seq.
func (l *Ledger) Recover(ctx context.Context, batch *ledger.RecoveryBatch) (seq int64, d ledger.Position, err error) {
	kept := *batch
	kept.Recovered, err = l.withoutErased(ctx, batch.Recovered)
	if err != nil {
		return 0, ledger.Position{}, err
	}
	p, err := recoveryParams(&kept, l.config.KeepPerKey)
	if err != nil {
		return 0, ledger.Position{}, err
	}
	err = l.call(ctx, learn, p, func(r *row) {
		r.scan(&seq, &d.Epoch, &d.Offset)
	})
	if err != nil {
		return 0, ledger.Position{}, err
	}
	return seq, d, nil
}

func recoveryParams(batch *ledger.RecoveryBatch, keep int) (*params, error) {
	for i := range batch.Recovered {
		o := batch.Recovered[i].Origin
		if o.Topic != batch.Partition.Topic || o.Partition != batch.Partition.Partition {
			return nil, fmt.Errorf("recovered output %d belongs to partition %s/%d, but the batch to %s", i, o.Topic, o.Partition, batch.Partition)
		}
	}
	outputs, err := outputsText(batch.Outputs)
	if err != nil {
		return nil, err
	}
	p := &params{}
	p.uuid(batch.Partition.Topic)
	p.int4(batch.Partition.Partition)
	p.uuid(batch.Token)
	p.int8(batch.Seq)
	p.int8(batch.KnownSeq)
	p.int4(batch.KnownD.Epoch)
	p.int8(batch.KnownD.Offset)
	p.int4(batch.To.Epoch)
	p.int8(batch.To.Offset)
	p.text(outputs)
	p.int4(int32(keep)) //nolint:gosec // a small setting
	p.arrays(textArray(recoveryScopes(batch.Recovered)))
	addRecovered(p, batch.Recovered)
	addGaps(p, batch.Gaps)
	ends := times(len(batch.Recovered))
	observed := newArray(pgtype.BoolOID, len(batch.Recovered), 1)
	documents := texts(len(batch.Recovered))
	for i := range batch.Recovered {
		documents.text(strconv.FormatInt(batch.Recovered[i].DuplicateNumber, 10) + documentText(batch.Recovered[i].Document))
		ends.time(batch.Recovered[i].WindowEnd)
		observed.bool(batch.Recovered[i].Observed)
	}
	p.arrays(ends, observed, documents)
	return p, nil
}

// documentText is what dedup_document reads. No key has a bar.
func documentText(d ledger.Document) string {
	return strings.Join([]string{"", d.Kind, d.Envelope, d.Number, d.File, d.Observed, d.Name, d.Sender, d.Feed, d.Date}, "|")
}

func addCanonical(p *params, recovered []ledger.RecoveredOutput) {
	mode, canonical := texts(len(recovered)), byteas(len(recovered))
	for i := range recovered {
		if o := &recovered[i]; o.Sender != "" { // see l_canonical of dedup_learn
			mode.null()
			canonical.raw([]byte(o.Sender))
		} else if o.HashMode == "" || o.HashMode == ledger.HashRaw {
			mode.null()
			canonical.null()
		} else {
			mode.text(o.HashMode)
			canonical.raw(o.CanonicalSHA256[:])
		}
	}
	p.arrays(mode, canonical)
}

func addGaps(p *params, gaps []ledger.Range) {
	n := len(gaps)
	fromEpoch, from, toEpoch, to := int4s(n), int8s(n), int4s(n), int8s(n)
	for _, g := range gaps {
		fromEpoch.int32(g.From.Epoch)
		from.int64(g.From.Offset)
		toEpoch.int32(g.To.Epoch)
		to.int64(g.To.Offset)
	}
	p.arrays(fromEpoch, from, toEpoch, to)
}

func recoveryScopes(recovered []ledger.RecoveredOutput) []string {
	var scopes []string
	for i := range recovered {
		if recovered[i].Key.Key != "" {
			scopes = append(scopes, recovered[i].Key.Scope)
		}
	}
	slices.Sort(scopes)
	return slices.Compact(scopes)
}

func addRecovered(p *params, recovered []ledger.RecoveredOutput) {
	n := len(recovered)
	status, epoch, offset, account := texts(n), int4s(n), int8s(n), texts(n)
	scope, digest, key, reason, size := texts(n), int8s(n), texts(n), texts(n), int8s(n)
	payload, source, first, expires, matched := byteas(n), texts(n), times(n), times(n), texts(n)
	recordTime := times(n)
	line, aliasDigest, alias := int4s(n), int8s(n), keys(n)
	for i := range recovered {
		o := &recovered[i]
		status.text(o.Verdict.String())
		epoch.int32(o.Origin.Epoch)
		offset.int64(o.Origin.Offset)
		account.optional(o.TenantFlow)
		if o.Key.Key == "" {
			scope.null()
			digest.null()
			key.null()
		} else {
			scope.text(o.Key.Scope)
			digest.int64(o.Key.Digest())
			key.text(o.Key.Key)
		}
		reason.optional(o.Reason)
		size.int64(o.Bytes)
		payload.raw(o.PayloadSHA256[:])
		source.optional(o.SourceService)
		first.time(o.FirstSeenAt)
		expires.time(o.ExpiresAt)
		matched.optional(o.Matched)
		recordTime.time(storable(o.RecordTime))
		for _, key := range o.Aliases {
			line.int32(int32(i + 1))
			aliasDigest.int64(ledger.Key{Scope: o.Key.Scope, Key: key}.Digest())
			alias.text(key)
		}
	}
	p.arrays(status, epoch, offset, account, scope, digest, key, reason, size, payload, source, first, expires, matched)
	addCanonical(p, recovered)
	p.arrays(recordTime, line, aliasDigest, alias)
}
