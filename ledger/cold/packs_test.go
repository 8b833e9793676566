package cold_test

import (
	"encoding/hex"
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/state"
	"dedupledger/internal/core/sweep"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

var packSeeds = flag.Uint64("pack-seeds", 1, "the seeds for which TestPacksEqualRows draws traffic")

const (
	anyEvent    = "true"
	ofLiveRows  = "scope in ('acme:orders', 'gamma:as2')"
	ofShortRows = "scope like 'beta:%'"
)

// Two ledgers get the same traffic and the same operations. One packs the events of plain resends,
// and the other stores each as a row. No caller may be able to tell them apart.
//
//suite:full
func TestPacksEqualRows(t *testing.T) {
	t.Parallel()
	for seed := range *packSeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { comparePacksWithRows(t, seed) })
	}
}

func comparePacksWithRows(t *testing.T, seed uint64) {
	now := time.Now().UTC()
	lastMonth := time.Date(now.Year(), now.Month()-1, 1, 0, 0, 0, 0, time.UTC)
	b := newBothForms(t, seed, lastMonth.Add(-10*time.Minute))

	b.sendChunks(3) // across the end of a month
	b.sendResends(flowOf("beta:as2"))
	b.moveClock(time.Date(now.Year(), now.Month(), now.Day()-3, 6, 0, 0, 0, time.UTC))
	b.base = 100
	b.sendChunks(5)
	b.send(b.loop(flowOf("acme:as2"), 500))
	b.sendFullPacks()
	b.commit()
	b.requireSameContents("the traffic")
	b.requireSameAnswers()

	for _, step := range []struct {
		name string
		run  func()
	}{
		{"sums", b.sumAndSendLate},
		{"a redelivery", b.redeliverUnchanged},
		{"a redelivery in observe mode", b.redeliverObserved},
		{"a redelivery after its row was closed", b.redeliverWithClosedRows},
		{"a redelivery after its window", b.redeliverAfterTheWindow},
		{"an output's rejection", b.rejectOutputs},
		{"a gap", b.loseOriginals},
		{"a release", b.releaseResends},
		{"a consumer's rejection", b.rejectDeliveries},
		{"a withdrawal", b.withdrawDocuments},
		{"an import that changes keys", b.importUnderOtherKeys},
		{"a recovery", b.recoverAgain},
		{"a purge", b.purgeShortWindows},
		{"an erasure", b.repeatErasure},
	} {
		step.run()
		b.commit()
		b.requireSameContents(step.name)
	}
	b.requireSameAnswers()
}

// sendChunks returns the records of the last chunk.
func (b *bothForms) sendChunks(n int) (last []ledger.Registration) {
	for range n {
		b.moveClock(b.now.Add(4 * time.Minute))
		last = b.chunk()
		b.send(last)
	}
	return last
}

// sendFullPacks resends enough long keys to fill a block of offsets.
func (b *bothForms) sendFullPacks() {
	originals := b.messages(flowOf("gamma:as2"), 1000, 130)
	b.send(originals)
	b.send(b.copiesOf(originals))
	const outOfLine = `select sum(pg_relation_size(reltoastrelid)) > 0 from pg_class where relname ~ '^dedup_pack_' and reltoastrelid <> 0`
	require.Equal(b, "true", b.packed.one(outOfLine))
}

// sendResends sends some new messages twice, and returns both copies of each. The second ones are packed.
func (b *bothForms) sendResends(flow trafficFlow) (originals, resends []ledger.Registration) {
	originals = b.messages(flow, 2000+len(b.sent), 12)
	b.send(originals)
	resends = b.copiesOf(originals)
	b.send(resends)
	return originals, resends
}

// The sums must be dropped when a chunk adds nothing but packs to the time that they cover.
func (b *bothForms) sumAndSendLate() {
	originals := b.messages(flowOf("acme:as2"), 1500, 8)
	b.send(originals)
	summedTo := b.now.Add(time.Minute)
	b.change("summing", func(f *storedForm) any {
		require.NoError(b, f.l.SumEventsBefore(b.Context(), summedTo))
		return f.lines(`select to_jsonb(x)::text from dedup_sum_partner x union all select to_jsonb(x)::text from dedup_sum_key x order by 1`)
	})
	b.requireReached("dedup_sum_partner")
	b.requireSameReports()

	b.send(b.copiesOf(originals))
	b.requireSameReports()
	b.moveClock(summedTo)
}

func (b *bothForms) redeliverUnchanged() {
	records := b.sendChunks(1)
	b.redeliver("the same chunk", records)
	b.redeliver("some of it, with new records", append(b.sample(records, 20), b.chunk()...))
}

func (b *bothForms) redeliverObserved() {
	_, resends := b.sendResends(flowOf("acme:as2"))
	records := b.somePacked(5, resends, anyEvent)
	for i := range records {
		records[i].Observe = true
	}
	b.redeliver("observed records", records)
}

// The first copy of each key becomes NEW, and the others become duplicates of that one.
func (b *bothForms) redeliverWithClosedRows() {
	originals, resends := b.sendResends(flowOf("acme:as2"))
	again := b.copiesOf(originals[:6])
	b.send(again)
	for _, r := range originals[3:9] {
		b.exec(`update dedup_ledger set closed_at = $1, closed_by = 'reopened' where scope = $2 and key = $3`, b.now, r.Keys[0].Scope, r.Keys[0].Key)
	}
	b.redeliver("resends of closed rows", slices.Concat(resends, again))
	b.redeliver("their originals", originals)
}

func (b *bothForms) redeliverAfterTheWindow() {
	records := b.sendChunks(1)
	_, resends := b.sendResends(flowOf("beta:as2"))
	b.moveClock(b.now.Add(shortWindow))
	b.redeliver("late records", slices.Concat(records, resends))
}

// An output refuses some resends and an original. They are then redelivered.
func (b *bothForms) rejectOutputs() {
	originals, resends := b.sendResends(flowOf("acme:as2"))
	for _, r := range append(b.somePacked(2, resends, anyEvent), originals[0]) {
		b.change("rejecting an output", func(f *storedForm) any {
			return f.must(nil, f.l.Reject(b.Context(), f.sessions[partitionOf(&r)].claim, &r, "output.rejected"))
		})
	}
	b.requireReached("dedup_sighting where reason = 'output.rejected'")
	b.redeliver("rejected records", slices.Concat(originals, resends))
}

// Retention deletes originals before their outputs are committed, and their resends come again.
func (b *bothForms) loseOriginals() {
	originals, resends := b.sendResends(flowOf("gamma:as2"))
	from := originals[0].Origin
	gap := &ledger.Gap{
		Partition: partitionOf(&originals[0]), Kind: ledger.GapLogStart,
		From: ledger.Position{Epoch: from.Epoch, Offset: from.Offset}, To: originals[5].Origin.Next(),
	}
	b.change("recording a gap", func(f *storedForm) any {
		return f.must(f.l.RecordGap(b.Context(), f.sessions[gap.Partition].known(), gap))
	})
	b.redeliver("resends of orphans", resends)
	b.requireReached("dedup_ledger where closed_by = 'orphan'")
}

// Each release is first refused, because clean has the payload, and then asked for again.
func (b *bothForms) releaseResends() {
	for _, r := range b.somePacked(3, b.sent, ofLiveRows) {
		b.release(&r, false)
		b.release(&r, true)
	}
	b.requireReached("dedup_resend where state = 'sent'")
}

func (b *bothForms) release(r *ledger.Registration, again bool) {
	b.change("releasing a resend", func(f *storedForm) any {
		release := b.releaseOf(r)
		release.Again = again
		refused := f.claim(release)
		if refused == "" {
			release.SentAt = b.now
			f.receive(release)
		}
		first, expires, err := cold.ActionStore{Ledger: f.l}.ReleaseWindow(b.Context(), release.RawTopicID, release)
		return f.must([]any{refused, release, first, expires}, err)
	})
}

func (b *bothForms) releaseOf(r *ledger.Registration) *state.Resend {
	key := r.Keys[0]
	return &state.Resend{
		ID: uuid.NewSHA1(r.Origin.ID(), []byte("release")), Kind: state.KindRelease, Actor: "clerk", Reason: "checked",
		Raw:        state.Address{Topic: addressOf(r).Topic, Partition: r.Origin.Partition, Offset: r.Origin.Offset},
		RawTopicID: uuid.UUID(r.Origin.Topic), SHA256: hex.EncodeToString(r.PayloadSHA256[:]),
		Scope: key.Scope, Key: key.Key, FirstSeenAt: b.outputs[r.Origin].FirstSeenAt,
		Document: &state.Document{
			Scope: key.Scope, Flow: "as2", Keys: []string{key.Key}, Seconds: 3600,
			Mode: r.HashMode, Canonical: hex.EncodeToString(r.CanonicalSHA256[:]),
		},
	}
}

// A rejection offers a held copy that has other bytes than the delivery. So it offers a packed
// copy if a reformatted one was released.
func (b *bothForms) rejectDeliveries() {
	originals, resends := b.sendResends(flowOf("acme:as2"))
	packed := b.somePacked(1, resends[1:], anyEvent)[0]
	reformatted := b.copiesOf([]ledger.Registration{originals[0], packed})
	for i := range reformatted {
		reformatted[i].PayloadSHA256[0]++
	}
	b.send(reformatted)
	b.commit()

	b.giveBack(&originals[0], originals[0].Origin.ID())
	b.release(&reformatted[1], true)
	b.giveBack(&packed, b.releaseOf(&reformatted[1]).ID)
	b.requireReached(fmt.Sprintf(`dedup_sighting where reason = 'drift.rejected' and payload_sha256 = '\x%x'`, packed.PayloadSHA256))
}

func (b *bothForms) giveBack(r *ledger.Registration, id uuid.UUID) {
	rejection := &state.Rejection{Tenant: ledger.Tenant(r.TenantFlow), Key: r.Keys[0].Key, ID: id, Actor: "erp", Reason: "outage"}
	b.change("rejecting a delivery", func(f *storedForm) any {
		return f.must(cold.ActionStore{Ledger: f.l}.GiveBack(b.Context(), rejection))
	})
}

// An API client registers documents, their resends come through Kafka, and the client takes some back.
func (b *bothForms) withdrawDocuments() {
	documents := b.messages(flowOf("acme:as2"), 2000+len(b.sent), 12)
	requests := make([]ledger.Request, len(documents))
	for i, d := range documents {
		d.Origin = ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: fmt.Sprint(i)}
		requests[i] = ledger.Request{Registration: d, Named: true, Shared: true, ByDocument: true}
	}
	b.change("registering documents", func(f *storedForm) any {
		answer, err := f.l.RegisterRequests(b.Context(), requests)
		require.NoError(b, err)
		return answer.Results
	})
	resends := b.copiesOf(documents)
	b.send(resends)
	b.commit()
	b.somePacked(1, resends, anyEvent)

	for _, r := range requests[:6] {
		withdrawal := ledger.Withdrawal{Key: r.Keys[0], Client: r.Origin.Client, Attempt: r.Origin.Attempt}
		b.change("withdrawing", func(f *storedForm) any { return f.must(f.l.Withdraw(b.Context(), withdrawal)) })
	}
	b.requireReached("dedup_ledger where closed_by = 'withdrawn'")
	b.send(b.copiesOf(documents))
}

// An import gives a row another key, and its events must follow.
func (b *bothForms) importUnderOtherKeys() {
	_, resends := b.sendResends(flowOf("acme:as2"))
	file := b.somePacked(1, resends, anyEvent)[0]
	file.Origin = ledger.Origin{Ingress: ledger.IngressImport, Client: "old/", Attempt: "order.edi"}
	file.FormerKeys = file.Keys[:1]
	file.Keys = []ledger.Key{{Scope: file.Keys[0].Scope, Key: "document:P1/HUB/ORDERS/1", Window: longWindow}}

	b.change("importing", func(f *storedForm) any {
		return f.must(f.l.ImportDocuments(b.Context(), []ledger.Registration{file}, false))
	})
	b.requireReached("dedup_event where status = 'SEEN' and row_key = '" + file.Keys[0].Key + "'")
}

// A recovery reads a partition's outputs from the start, and then some that the ledger has lost.
func (b *bothForms) recoverAgain() {
	_, resends := b.sendResends(flowOf("acme:as2"))
	p := partitionOf(&resends[0])
	var outputs []ledger.RecoveredOutput
	for _, r := range onPartition(p, b.sent) {
		outputs = append(outputs, b.outputs[r.Origin])
	}
	for _, r := range resends {
		lost := b.outputs[r.Origin]
		lost.Origin = b.nextOrigin(p)
		lost.DuplicateNumber++
		outputs = append(outputs, lost)
	}
	b.exec(`update dedup_position set w_epoch = 0, w_offset = 0 where topic_id = $1 and partition = $2`, uuid.UUID(p.Topic), p.Partition)

	b.change("recovering", func(f *storedForm) any {
		s := f.sessions[p].take()
		for batch := range slices.Chunk(outputs, ledger.MaxChunk) {
			recovered := s.recoveryBatch(0, 0, batch...)
			recovered.To = batch[len(batch)-1].Origin.Next()
			var err error
			s.seq, s.d, err = f.l.Recover(b.Context(), recovered)
			require.NoError(b, err)
		}
		f.sessions[p] = s
		return s.d
	})
	require.Equal(b, "0", b.packed.one(`select count(*) - count(distinct (origin_topic, origin_partition, origin_offset))
		from dedup_event where origin_topic is not null`), "doubled events")
}

// The purge takes the rows whose short windows have ended, and leaves the others with their events.
func (b *bothForms) purgeShortWindows() {
	b.sendResends(flowOf("beta:as2"))
	b.commit()
	expired := fmt.Sprintf("%s and seen_at < '%s'", ofShortRows, b.now.Add(-2*shortWindow).Format(time.RFC3339))
	b.somePacked(1, b.sent, expired)

	after := map[string]int64{}
	for _, flow := range trafficFlows() {
		after[flow.tenantFlow] = 60
	}
	deleted := b.change("purging", func(f *storedForm) any { return f.purgeFlows(after, b.now) })
	require.Positive(b, deleted.(sweep.Step).Events)
	require.Equal(b, "0", b.packed.one(`select count(*) from dedup_pack where `+expired))
}

// A restored ledger repeats the erasure of a tenant.
func (b *bothForms) repeatErasure() {
	b.somePacked(1, b.sent, "scope like 'gamma:%'")
	erasure := state.Decision{ID: uuid.New(), Kind: "tenant.erase", At: b.now, Actor: "maria", Target: "gamma"}
	b.change("erasing", func(f *storedForm) any {
		f.repeat([]state.Decision{erasure})
		for {
			if f.must(cold.ActionStore{Ledger: f.l}.ContinueErasure(b.Context())) == "" {
				return nil
			}
		}
	})
	require.Equal(b, "0", b.packed.one(`select count(*) from dedup_event where scope like 'gamma:%'`))
}
