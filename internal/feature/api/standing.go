package api

import (
	"context"
	"strconv"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func rejectionOf(r *ledger.Rejection) *client.Rejection {
	if r == nil {
		return nil
	}
	return &client.Rejection{
		ID: r.ID.String(), By: r.By.Actor, At: client.Time(r.By.At.UTC()), Item: r.Item, SentAgain: r.SentAgain,
		DeliveredAt: client.Time(r.DeliveredAt.UTC()), Offset: strconv.FormatInt(r.Offset, 10),
	}
}

// addStanding says where a message stands. first is the first page of its history.
func (s *server) addStanding(ctx context.Context, ask explain.Ledger, first *ledger.History, out *client.Explanation) error {
	events, complete := first.Events, true
	if first.Next != "" {
		var err error
		events, complete, err = explain.WholeHistory(ctx, ask, ledger.HistoryQuery{Tenants: clientOf(ctx), Scope: out.Scope, Key: out.Key})
		if err != nil {
			return err
		}
	}

	words, about := explain.Standing(events)
	if !complete || words == "" {
		return nil
	}
	out.Standing = &client.Standing{Words: words}
	if about != nil {
		out.Standing.Copy = new(s.eventOf(about))
	}
	return nil
}

// adviseOnRejection says where a rejected delivery stands, and what to do with its open item.
func (s *server) adviseOnRejection(ctx context.Context, origin *ledger.Origin, r *ledger.Rejection, out *client.Explanation) {
	out.Standing = &client.Standing{Words: explain.AfterRejection(r)}
	if r.Item != ledger.ActOpen {
		return
	}
	if origin.Ingress != ledger.IngressKafka {
		out.Place.Advice = "It was imported, so the hub has no file to send. Ask the partner to send it again, or dismiss it if the receiver no longer needs it."
		return
	}

	records.EndTurn(ctx)
	const advice = "The partner has its receipt, and may never resend. Once the cause is fixed, send it again with a release. Dismiss it if the receiver no longer needs it."
	ctx, cancel := context.WithTimeout(records.KeepBatches(ctx), adviceTime)
	defer cancel()
	raw := topics.RecordAddress{Topic: origin.Topic.String(), Partition: origin.Partition, Offset: origin.Offset}
	changes, _ := s.compareWithOriginal(ctx, raw, nil) // an error leaves it unchecked
	out.Place.Advice = withAccount(advice, advice, changes.Bank)
}
