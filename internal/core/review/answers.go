package review

import (
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"dedupledger/client"
	"dedupledger/ledger"
)

// NoAnswer takes the place of an answer that was forgotten.
const NoAnswer = "none"

// ErrAnswered means that the opposite answer was stored a moment ago.
var ErrAnswered = errors.New("another answer was given meanwhile")

// LoopPause is the longest pause between two copies of a loop, like dedup_loop_pause.
const LoopPause = 6 * time.Hour

// Answer is what a person has decided about one content of a feed. A wide answer is about all its contents.
type Answer struct {
	Feed, Scope  string // Scope is tenant:flow
	Contents     string // the canonical hash in hex; "" for a wide answer
	Sender, Name string // of the file about which it was given, as in ledger.Document
	Empty        bool
	Answer       string // client.AnswerCounts, client.AnswerRepeats or NoAnswer
	Actor        string
	Reason       string
	At           time.Time
	Forgotten    bool       // then Answer is what it was, and Actor, Reason and At say who forgot it
	Decided      int64      // files
	LastDecided  *time.Time // nil without any
	Settled      int64      // files that waited for it, and were dismissed or released with it

	// Replaces, if set when the answer is stored, is the one that its author has read, or NoAnswer.
	Replaces string `db:"-"`
}

// Key returns the key of the answer's audit events and receipts.
func (a *Answer) Key() string {
	if a.Contents == "" {
		return "feed:" + a.Feed
	}
	return "content:" + a.Feed + ":" + a.Contents
}

// Words returns the answer as a clerk gives it.
func (a *Answer) Words() string {
	return AnswerWords(a.Answer, a.Contents != "")
}

// AnswerWords returns the name of an answer, which may be for one content.
func AnswerWords(answer string, oneContent bool) string {
	switch counts := answer == client.AnswerCounts; {
	case oneContent && counts:
		return "Deliver each copy of this file"
	case oneContent:
		return "Hold the copies of this file"
	case counts:
		return "Each one counts"
	default:
		return "They are repeats"
	}
}

// AnswersQuery lists answers. Zero fields match all.
type AnswersQuery struct {
	Tenants    ledger.Tenants
	Flow, Feed string
	Key        string // as Answer.Key returns it
	WideOnly   bool
	Forgotten  bool // instead of those in force
	ledger.Page
}

// Answers is a page of answers. A feed's wide answer comes before its others.
type Answers struct {
	Items []Answer
	Next  string
}

// Subject is the file about which an answer is given.
type Subject struct {
	Feed, Scope  string // Scope is tenant:flow
	LedgerScope  string
	Key          string // of a held copy
	Contents     string // as in Answer; "" for an empty file
	Sender, Name string
	Envelope     string
	AfterPause   bool // as in ledger.RecordEvent
}

// HeldSubject describes a copy that is held or waits.
func HeldSubject(x *ledger.RecordEvent) Subject {
	return Subject{
		Feed: x.Feed, Scope: ledger.Tenant(x.Scope) + ":" + x.Flow, LedgerScope: x.Scope, Key: x.Key, Contents: ContentsOf(x),
		Sender: x.Sender, Name: x.SourceName, Envelope: x.Envelope, AfterPause: x.AfterPause,
	}
}

// DeliveredSubject describes a copy that an answer has delivered.
func DeliveredSubject(row *ledger.Found) Subject {
	return Subject{
		Feed: row.Feed, Scope: ledger.Tenant(row.Scope) + ":" + row.Flow, LedgerScope: row.Scope,
		Contents: hex.EncodeToString(row.CanonicalSHA256[:]),
		Sender:   row.Sender, Name: row.SourceName, Envelope: row.Envelope,
	}
}

// Question returns an answer about the file that is yet to be given. A feed of empty files has only one
// content, so its answer is always the wide one.
func (s *Subject) Question(thisContent bool) Answer {
	a := Answer{Feed: s.Feed, Scope: s.Scope, Sender: s.Sender, Name: s.Name, Empty: s.Contents == ""}
	if thisContent {
		a.Contents = s.Contents
	}
	return a
}

// Copy is one arrival of a content in a feed.
type Copy struct {
	Arrived    time.Time `json:"arrived"` // by its record's timestamp
	Registered time.Time `json:"registered"`
	Origin     string    `json:"origin"` // of an open item, as in Dismissal.Origins; otherwise ""
}

// LoopCopies returns the open items that "Hold the copies of this file" closes: those that it would have held on
// arrival. The first copy after a pause may be a new order, so it stays open.
func LoopCopies(copies []Copy) (origins []string) {
	copies = slices.Clone(copies)
	slices.SortStableFunc(copies, func(a, b Copy) int { return a.Arrived.Compare(b.Arrived) })

	for i := 1; i < len(copies); i++ {
		loops := copies[i].Arrived.Sub(copies[i-1].Arrived) <= LoopPause
		if loops && copies[i].Origin != "" {
			origins = append(origins, copies[i].Origin)
		}
	}
	return origins
}

// CopiesUntil returns the copies that were there when an answer was given. The filter has applied the answer
// to the later ones, and has held some of them only because of an item that it has left open.
func CopiesUntil(copies []Copy, answered time.Time) []Copy {
	return slices.DeleteFunc(slices.Clone(copies), func(c Copy) bool { return c.Registered.After(answered) })
}

// AdviseAfterPause is the advice for an item with ledger.RecordEvent.AfterPause.
func AdviseAfterPause() Advice {
	return Advice{
		"May be a new order: the same file again, after its loop had ended",
		"Release it, unless the partner confirms that it is the old order. Its loop had ended with a pause of more than " +
			"six hours, so it may be a new order with the same lines. The answer keeps holding its copies.",
	}
}
