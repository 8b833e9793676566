package review

import (
	"cmp"
	"encoding/hex"
	"slices"
	"time"

	"dedupledger/client"
	"dedupledger/ledger"
)

// NoAnswer takes the place of an answer that was forgotten.
const NoAnswer = "none"

// LoopPause is the longest pause between two copies of a loop, like dedup_loop_pause_1.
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
	Arrived      time.Time
}

// HeldSubject describes a copy that is held or waits.
func HeldSubject(x *ledger.Sighting) Subject {
	return Subject{
		Feed: x.Feed, Scope: ledger.Tenant(x.Scope) + ":" + x.Flow, LedgerScope: x.Scope, Key: x.Key, Contents: ContentsOf(x),
		Sender: x.Sender, Name: x.SourceName, Envelope: x.Envelope, Arrived: cmp.Or(x.RecordTime, x.SeenAt),
	}
}

// DeliveredSubject describes a copy that an answer has delivered.
func DeliveredSubject(row *ledger.Found) Subject {
	return Subject{
		Feed: row.Feed, Scope: ledger.Tenant(row.Scope) + ":" + row.Flow, LedgerScope: row.Scope,
		Contents: hex.EncodeToString(row.CanonicalSHA256[:]),
		Sender:   row.Sender, Name: row.SourceName, Envelope: row.Envelope, Arrived: cmp.Or(row.RecordTime, row.FirstSeenAt),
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
	Arrived time.Time `json:"arrived"`
	Origin  string    `json:"origin"` // of an open item, as in Dismissal.Origins; otherwise ""
}

// LoopCopies returns the open items that "Hold the copies of this file" closes, if it is said about the copy that
// arrived at chosen. A copy that follows a pause may be a new order, so it stays open unless it starts that loop.
func LoopCopies(copies []Copy, chosen time.Time) (origins []string) {
	copies = append(slices.Clone(copies), Copy{Arrived: chosen})
	slices.SortStableFunc(copies, func(a, b Copy) int { return a.Arrived.Compare(b.Arrived) })

	for len(copies) > 0 {
		end := 1
		for end < len(copies) && copies[end].Arrived.Sub(copies[end-1].Arrived) <= LoopPause {
			end++
		}
		loop := copies[:end]
		copies = copies[end:]

		if isOther := chosen.Before(loop[0].Arrived) || chosen.After(loop[end-1].Arrived); isOther {
			loop = loop[1:]
		}
		for _, c := range loop {
			if c.Origin != "" {
				origins = append(origins, c.Origin)
			}
		}
	}
	return origins
}
