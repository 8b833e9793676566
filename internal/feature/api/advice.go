package api

import (
	"context"
	"errors"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/actions"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/diff"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// These checks read payloads but reveal no part of them, so they need neither the role payload nor an audit event.
const (
	adviceTime   = 10 * time.Second
	accountsTime = 30 * time.Second // for all records of a request
)

var errCopyGone = errors.New("the held copy's payload has expired")

// advise adds what to do with an open item.
func (s *server) advise(ctx context.Context, x *ledger.RecordEvent, out *client.RecordExplanation) {
	records.EndTurn(ctx)
	out.AsIs = review.Unopened(x.Reason)
	step := s.nextStep(ctx, x)
	if intake := s.bypassedIntake(x); intake != "" {
		step = explain.ByBatch(step, x, intake)
	}
	out.Settled = step.Settled
	out.Advice = step.Advice
}

// bypassedIntake returns the topic that would have split a held batch, or "" for any other item.
func (s *server) bypassedIntake(x *ledger.RecordEvent) string {
	if !review.IsWholeBatch(x) || x.Rejection != nil || s.cfg.Intake == nil || s.cfg.Flows.Set == nil {
		return ""
	}

	flow, known := s.cfg.Flows.Set.Flow(ledger.Tenant(x.Scope) + ":" + x.Flow)
	if !known || !flow.Splits() {
		return ""
	}
	return s.cfg.Intake(x.Topic)
}

// nextStep goes by the reason code if the records cannot be read.
func (s *server) nextStep(ctx context.Context, x *ledger.RecordEvent) explain.NextStep {
	ctx, cancel := context.WithTimeout(records.KeepBatches(ctx), adviceTime)
	defer cancel()
	switch {
	case x.Origin.Ingress != ledger.IngressKafka:
		facts, _ := s.inspector.ByRejection(ctx, clientOf(ctx), x)
		remedy := "tell that client to apply it"
		if ledger.IsShared(x.Scope) {
			remedy += ", or have the file sent through Kafka and release that copy"
		}
		return explain.NextStep{Advice: facts + "An API request has no file to release: the client " + x.Origin.Client + " has it, as its attempt " + x.Origin.Attempt +
			". If it is needed, " + remedy + ". Then dismiss this one."}
	case s.cfg.Actions == nil:
	case x.Verdict == ledger.Invalid:
		if row, err := s.inspector.Repaired(ctx, clientOf(ctx), x); err == nil && row != nil {
			return explain.ByRepair(row)
		}
	default:
		return s.driftStep(ctx, x)
	}
	if advice := s.adviceOnMissingID(x); advice != "" {
		return explain.NextStep{Advice: advice}
	}
	return explain.ByReason(x)
}

func (s *server) driftStep(ctx context.Context, x *ledger.RecordEvent) explain.NextStep {
	step := explain.ByReason(x)
	a := explain.ArrivalOf(&ledger.Event{Record: x})
	if held, err := s.cfg.Actions.Look(ctx, &a.Arrival, a.SHA256); err == nil {
		step = explain.ByDelivery(x, &held)
	}
	if records.EndTurn(ctx); step.Settled != "" {
		return step
	}
	raw := topics.RecordAddress{Topic: x.Origin.Topic.String(), Partition: x.Origin.Partition, Offset: x.Origin.Offset}
	changes, err := s.compareWithOriginal(ctx, raw, x)
	if errors.Is(err, errCopyGone) {
		if found, err := s.cfg.Console.Reviews.Substitute(ctx, clientOf(ctx), &ledger.RecordAddress{Topic: raw.Topic, Partition: raw.Partition, Offset: raw.Offset}); err == nil {
			step = explain.ByLoss(x, found.Place)
			resend, err := topics.ParseRecordAddress(found.Place)
			if err != nil { // none has come yet
				return step
			}
			changes, _ = s.compareWithOriginal(ctx, resend, nil) // an error leaves it unchecked
		}
	}
	general := explain.ByReason(x).Advice
	facts, instead := s.inspector.ByRejection(ctx, clientOf(ctx), x)
	if instead != "" {
		step.Advice, general = strings.Replace(step.Advice, general, instead, 1), instead
	}
	if changes.imported == nil {
		step.Advice = explain.ByChanges(step.Advice, x, &changes.Result)
	} else {
		facts += changes.imported.Error() + " "
		if changes.Bank == client.BankUnchanged { // withAccount words the other results
			facts += explain.Account(changes.Bank) + " "
		}
	}
	step.Advice = withAccount(facts+step.Advice, general, changes.Bank) // a release checks again
	return step
}

// withAccount adds the result of the account check to advice. A changed account overrules the reason code's
// general advice, but not that for a payment file: its confirmed account is no reason to pay the others twice.
func withAccount(advice, general, bank string) string {
	const call = "Call the partner first, because the bank account or payee differs. "
	switch facts, isGeneral := strings.CutSuffix(advice, general); {
	case bank == client.BankChanged && isGeneral && general != review.ChangedPayments:
		return call + facts + "Release this one if the partner confirms the account, and dismiss it if not."
	case bank == client.BankChanged:
		return call + "Dismiss this one unless the partner confirms the account. If the partner does: " + advice
	case bank == client.BankUnchecked:
		return advice + " " + diff.Unchecked + " If the document asks for money, compare its account with your own records first."
	}
	return advice
}

// checkAccounts completes the dry run of a release. It includes the copies that only again would send.
func (s *server) checkAccounts(ctx context.Context, items []actions.Item, results []client.ResendResult) {
	ctx, cancel := context.WithTimeout(records.KeepBatches(ctx), accountsTime)
	defer cancel()
	for i := range items {
		r := &results[i]
		if r.Repeated || r.Problem != nil && r.DeliveredAt == nil {
			continue
		}
		if items[i].FirstVersion && r.Problem == nil {
			r.BankAccount = client.BankUnchanged
			continue
		}
		changes, err := s.compareWithOriginal(ctx, topics.RecordAddress(items[i].Held), nil)
		r.BankAccount = changes.Bank
		// What a retry can check must not pass as unchecked.
		if isOutage(ctx, err) {
			r.State, r.Problem = "", newProblem(client.CodeRecordsUnavailable, "The bank account could not be checked just now. Try again, with fewer records if they are large.")
		}
	}
}

// comparison says how a held copy differs from its original. If that was imported, only Bank is known.
type comparison struct {
	diff.Result
	imported *explain.ImportedError
}

// compareWithOriginal compares the record at an address. item is its event, if the caller has that.
func (s *server) compareWithOriginal(ctx context.Context, at topics.RecordAddress, item *ledger.RecordEvent) (comparison, error) {
	unchecked := comparison{Bank: client.BankUnchecked}
	defer records.EndTurn(ctx)
	resent, err := s.inspector.Payload(ctx, clientOf(ctx), at, ledger.Key{})
	if errors.As(err, new(explain.ExpiredError)) {
		return unchecked, errCopyGone
	} else if err != nil {
		return unchecked, err
	}
	resent.HeldAs(item)
	second := s.open(ctx, resent)
	original, err := s.inspector.Original(ctx, clientOf(ctx), resent)
	if imported, is := errors.AsType[*explain.ImportedError](err); is {
		if err := records.TakeTurn(ctx); err != nil {
			return unchecked, err
		}
		return comparison{diff.Result{Bank: second.CheckAccounts(imported.Accounts)}, imported}, nil
	}
	if err != nil {
		if busy := records.TakeTurn(ctx); busy != nil {
			return unchecked, errors.Join(err, busy)
		}
		return comparison{Bank: second.CheckAccounts("")}, err
	}
	if original.SHA256 == resent.SHA256 {
		return comparison{Bank: client.BankUnchanged}, nil
	}
	first := s.open(ctx, original)
	if err := records.TakeTurn(ctx); err != nil {
		return unchecked, err
	}
	return comparison{Result: diff.Compare(first, second)}, nil
}
