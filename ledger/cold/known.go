package cold

import (
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

// known holds the results of retried attempts as parallel arrays.
type known struct {
	line    []int32
	status  []int16 // as ledger.Verdict
	reason  []pgtype.Text
	repeat  []int64
	matched []pgtype.Text
	rows    []ledger.Entry
}

func (n *known) read(r *row) {
	var (
		keys, modes        []string
		first, expires     []time.Time
		retry, drift       []int64
		gate               []int16
		topic              []pgtype.UUID
		partition, epoch   []pgtype.Int4
		offset             []pgtype.Int8
		client, attempt    []pgtype.Text
		payload, canonical [][]byte
	)
	for _, dst := range []any{
		&n.line, &n.status, &n.reason, &n.repeat, &n.matched, &keys, &first, &expires, &retry, &drift,
		&gate, &topic, &partition, &epoch, &offset, &client, &attempt, &payload, &canonical, &modes,
	} {
		r.scan(dst)
	}
	if r.err != nil {
		return
	}
	n.rows = make([]ledger.Entry, len(n.line))
	for i := range n.rows {
		n.rows[i] = ledger.Entry{
			Key: keys[i],
			Origin: ledger.Origin{
				Gate: ledger.Ingress(gate[i]), Topic: topic[i].Bytes, Partition: partition[i].Int32, //nolint:gosec // 1 to 3
				Epoch: epoch[i].Int32, Offset: offset[i].Int64,
				Client: client[i].String, Attempt: attempt[i].String,
			},
			HashMode:    modes[i],
			FirstSeenAt: first[i].UTC(), ExpiresAt: expires[i].UTC(),
			RetryCount: retry[i], DriftCount: drift[i],
		}
		if n.rows[i].Origin.Gate == ledger.IngressAPI {
			n.rows[i].Origin.Offset = 0 // only an ordinal within the statement
		}
		copy(n.rows[i].PayloadSHA256[:], payload[i])
		copy(n.rows[i].CanonicalSHA256[:], canonical[i])
	}
}

// fillResults replays the original results.
func (n *known) fillResults(k *chunk, open []int, called []ledger.RequestResult) {
	for nth, line := range n.line {
		j := line - 1
		row := n.rows[nth]
		row.Scope = k.Registrations[j].Keys[0].Scope
		called[open[j]] = ledger.RequestResult{
			Result:      ledger.Result{Entry: row, Matched: n.matched[nth].String, Repeat: n.repeat[nth]},
			Verdict:     ledger.Verdict(n.status[nth]), //nolint:gosec // 1 to 3
			Reason:      n.reason[nth].String,
			SameAttempt: true,
		}
	}
}
