package main

import (
	"flag"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/rig"
)

var rejections = flag.Int("rejections", 500, "the rejected invoices of BenchmarkSendAgain")

// The consumer's rejections are not what is measured, so one statement makes them all.
const rejectAllSQL = `
select dedup_give_back(false, 'erp', 'outage', scope, key, first_seen_at,
    dedup_delivery(origin_topic, origin_partition, origin_offset, first_seen_at),
    concat_ws('/', $1::text, origin_partition, origin_offset), false)
from dedup_ledger where alias_of is null`

// outage delivers n invoices of one tenant, each in a batch of its own, and rejects them.
func (h *hub) outage(n int) {
	ctx := h.b.Context()
	for i := range n {
		h.invoice(h.stage.raw, i*scopes)
		require.NoError(h.b, h.stage.Kafka.Flush(ctx))
	}
	h.receive(n)

	_, err := h.DB.Exec(ctx, rejectAllSQL, h.stage.raw)
	require.NoError(h.b, err)
}

// BenchmarkSendAgain clears the queue after a consumer's outage.
func BenchmarkSendAgain(b *testing.B) {
	s, builds := hubBuilds(b)
	figures := spreads{}
	for b.Loop() {
		for _, of := range builds {
			h := newHub(b, s, of)
			h.start()
			h.outage(*rejections)

			api, err := client.New(h.Process.URL, client.Options{Token: rig.Secret})
			require.NoError(b, err)
			for range 5 {
				began := time.Now()
				_, err = api.Review(b.Context(), url.Values{"tenant": {"tenant1"}})
				require.NoError(b, err)
				figures.add(time.Since(began).Seconds()*1000, "ms for another tenant's queue,", of.Name)
			}

			before := serversCPU(b)
			_, err = h.Program.With("DEDUP_SERVER="+h.Process.URL).Command(b.Context(), "release", "--reason-code", "drift.rejected", "--reason", "back")
			require.NoError(b, err)
			h.receive(*rejections)
			figures.add((serversCPU(b)-before).Seconds()*1000/float64(*rejections), "ms of CPU a document,", of.Name)
			h.stop()
		}
	}
	figures.print()
}
