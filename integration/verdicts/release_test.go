package verdicts

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// releaseAfter takes the steps of the releases that follow the ith record. A redelivery does not repeat them.
func (r *run) releaseAfter(i int) {
	for _, x := range r.sends[i].releases[len(r.released[i]):] {
		r.released[i] = append(r.released[i], r.act(x))
	}
}

func (r *run) act(x release) string {
	switch x.verb {
	case "release":
		return r.release(x.of)
	case "bulk":
		return r.releaseWithOthers(x.of)
	case "reject":
		return r.reject(x.of)
	case "forget":
		return r.answer(x.of, review.NoAnswer, false)
	case "deliver":
		return r.answer(x.of, client.AnswerCounts, true)
	case "hold":
		return r.answer(x.of, client.AnswerRepeats, true)
	}
	return r.answer(x.of, x.verb, false)
}

// answer decides about the ith record, which has an event, or about its feed.
func (r *run) answer(i int, answer string, thisContent bool) string {
	o := r.regs[i].Origin
	place := ledger.RecordAddress{Topic: o.Topic.String(), Partition: o.Partition, Offset: o.Offset}
	at, err := postgres.At(r.t.Context(), &ledger.AtQuery{Tenants: everyone{}, Address: place})
	require.NoError(r.t, err)
	require.Len(r.t, at.Events, 1)

	x := &at.Events[0]
	if review.WhyNoAnswer(x) != "" {
		return "refused answer"
	}
	file := review.HeldSubject(x)
	a := new(file.Question(thisContent))
	a.Answer, a.Actor, a.Reason = answer, "clerk", "asked"
	require.NoError(r.t, cold.FeedStore{Ledger: postgres}.Answer(r.t.Context(), a, x.Scope))
	return "done"
}

// releaseWithOthers is one step of a bulk release, which leaves out what its dry run warns of.
func (r *run) releaseWithOthers(i int) string {
	held, err := cold.ActionStore{Ledger: postgres}.Held(r.t.Context(), r.releaseOf(i), state.StepLook)
	require.NoError(r.t, err)
	if held.Caution != "" {
		return "refused " + held.Caution
	}
	return r.release(i)
}

// reject gives back the last delivery of the ith record, by the headers of its clean record.
func (r *run) reject(i int) string {
	id := cmp.Or(r.releasedAs[i], r.regs[i].Origin.ID())
	done, err := cold.ActionStore{Ledger: postgres}.GiveBack(r.t.Context(), &state.Rejection{
		Tenant: r.topic.String(), Key: r.regs[i].Keys[0].Key, ID: id, Actor: "erp", Reason: "unknown supplier",
	})
	if errors.Is(err, state.ErrNotDelivered) {
		return "refused undelivered"
	}
	switch require.NoError(r.t, err); {
	case done.Repeated:
		return "repeated"
	case done.Item != "":
		return "done item=" + done.Item
	}
	return "done"
}

// release asks the ledger as internal/feature/actions does: for the request, and again for the sender.
func (r *run) release(i int) string {
	if r.results[i].Entry.Origin == r.regs[i].Origin { // it has no held copy
		return "refused original"
	}
	ctx, actions, request := r.t.Context(), cold.ActionStore{Ledger: postgres}, r.releaseOf(i)
	held, err := actions.Held(ctx, request, state.StepAsk)
	require.NoError(r.t, err)
	if request.RowKey = held.RowKey; held.How != "" {
		return "refused " + held.How
	}
	require.NoError(r.t, actions.Enqueue(ctx, []state.Resend{*request}))
	held, err = actions.Held(ctx, request, state.StepSend)
	require.NoError(r.t, err)
	require.Empty(r.t, held.How, "nothing has arrived since the request")
	request.RegisteredAt, request.VersionOf, r.ids[request.ID] = held.RegisteredAt, held.VersionOf, i
	request.Follows = held.Follows
	request.Neighbor = held.Neighbor
	request.TakeOwnWindow()
	require.NoError(r.t, pool.QueryRow(ctx, `select clock_timestamp()`).Scan(&request.SentAt))
	_, err = actions.Apply(ctx, &state.Receipts{Resends: []state.Resend{*request}})
	require.NoError(r.t, err)
	r.releasedAs[i] = request.ID
	require.NoError(r.t, actions.CloseReviews(ctx))
	return "sent" + r.versionOf(held.VersionOf)
}

func (r *run) releaseOf(i int) *state.Resend {
	reg, res := &r.regs[i], &r.results[i]
	key := reg.Keys[0]
	d := &state.Document{Scope: key.Scope, Flow: r.sends[i].channel, Seconds: int64(key.Window / time.Second), Mode: reg.HashMode}
	d.Kind, d.Envelope = reg.Document.Kind, reg.Document.Envelope
	if reg.HashMode != ledger.HashRaw {
		d.Canonical = hex.EncodeToString(reg.CanonicalSHA256[:])
	}
	for _, k := range reg.Keys {
		d.Keys = append(d.Keys, k.Key)
	}
	request := &state.Resend{
		ID: uuid.New(), Kind: state.KindRelease, Actor: "clerk", Reason: "checked", SHA256: hex.EncodeToString(reg.PayloadSHA256[:]),
		Raw: state.Address{Topic: r.topic.String(), Partition: reg.Origin.Partition, Offset: reg.Origin.Offset}, RawTopicID: uuid.UUID(r.topic),
		Scope: r.heldIn(i), Key: key.Key, Matched: res.Matched, HeldKeys: append([]string{res.Matched}, d.Keys[1:]...), FirstSeenAt: res.Entry.FirstSeenAt, Document: d,
		EqualFile: res.Drift == ledger.ReasonEqualFile || res.Held, SameBody: res.Drift == ledger.ReasonSameBody, TenantFlow: reg.TenantFlow,
	}
	request.DescribeFile(*reg)
	return request
}

// versionOf writes the header dedup-version-of as the number of the record that went to clean with that ID.
func (r *run) versionOf(id uuid.UUID) string {
	if i, known := r.ids[id]; known {
		return fmt.Sprint(namesFirst, i+1)
	}
	require.Equal(r.t, uuid.Nil, id, "dedup-version-of names no record of the case")
	return ""
}
