package cold

import (
	"context"
	"fmt"
	"time"

	"dedupledger/ledger"
)

const mismatchSQL = `
update dedup_meta set witness_kafka = witness_kafka + $1, witness_api = witness_api + $2,
                      witness_last_at = clock_timestamp(), witness_last = $3`

// CountMismatches adds cache mismatches to the counters per ingress and stores the last one.
func (l *Ledger) CountMismatches(ctx context.Context, mismatches []ledger.CacheMismatch) error {
	if len(mismatches) == 0 {
		return nil
	}
	var kafka, api int64
	for i := range mismatches {
		if mismatches[i].Entry.Origin.Ingress == ledger.IngressAPI {
			api++
		} else {
			kafka++
		}
	}
	last := describe(&mismatches[len(mismatches)-1])
	_, err := l.exec(ctx, "counting cache mismatches", mismatchSQL, kafka, api, last)
	return err
}

// describe formats the lost row's origin as dedup_ledger_v does.
func describe(w *ledger.CacheMismatch) string {
	seen := w.WasSeen.UTC().Format(time.RFC3339)
	if w.Was.Ingress == ledger.IngressAPI {
		return fmt.Sprintf("api:%s/%s seen %s", w.Was.Client, w.Was.Attempt, seen)
	}
	if w.Was.Ingress == ledger.IngressImport {
		return "import seen " + seen
	}
	return fmt.Sprintf("kafka:%s/%d/%d/%d seen %s", w.Was.Topic, w.Was.Partition, w.Was.Epoch, w.Was.Offset, seen)
}
