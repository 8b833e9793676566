package review

import (
	"encoding/hex"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// The sections of the queue, in the order in which a clerk should read them.
const (
	SectionChanges = "changes" // changed copies, which may name another bank account
	SectionOthers  = "others"
	SectionFeeds   = "feeds" // equal or empty files that belong to a feed
)

// RecentFiles is how many of a feed's deliveries are shown, and how many of its other files.
const RecentFiles = 10

// HeldQuery lists the files that a feed's answers have held or dismissed, newest first.
type HeldQuery struct {
	Tenants ledger.Tenants
	Feed    string
	ledger.Page
}

// WaitingFeeds is a page with the newest open item of each feed.
type WaitingFeeds struct {
	ledger.RecordEvents
	Copies map[string]int64 // open items, by feed
}

// Contents counts those open items of a feed that have one key.
type Contents struct {
	Key      string `json:"key"` // "" for empty files
	Items    int64  `json:"items"`
	Doubtful bool   `json:"doubtful"` // their first copy is another sender's, or differs
}

// ContentsOf returns the hash of a held file's contents in hex, or "" if the file is empty.
func ContentsOf(x *ledger.RecordEvent) string {
	if x.CanonicalSHA256 != [32]byte{} {
		return hex.EncodeToString(x.CanonicalSHA256[:])
	}
	return strings.TrimPrefix(x.Key, docalias.FilePrefix)
}

// FeedFiles are a feed's newest files.
type FeedFiles struct {
	Delivered []ledger.Found
	Others    []ledger.RecordEvent
	More      bool // of either kind
}

// IsEmptyFile reports whether an event is that of a feed's empty file.
func IsEmptyFile(x *ledger.RecordEvent) bool {
	return x.Feed != "" && x.Key == "" && (x.Reason == string(msgkey.EmptyPayload) || x.Reason == ledger.ReasonFeedRepeats)
}

// WhyNoAnswer says why no answer can be given for the feed of a held copy, or returns "".
func WhyNoAnswer(x *ledger.RecordEvent) string {
	switch {
	case IsEmptyFile(x):
	case x.Verdict == ledger.Invalid:
		return "This file could not be read. An answer applies only to the equal or empty files of a feed."
	case !docalias.IsFile(x.Key):
		return "This message has a number or an ID of its own. An answer applies only to files without one."
	case x.Feed == "":
		return "This is a payment file, or it arrived before the hub knew feeds. It needs a decision of its own."
	case x.Reason == ledger.ReasonRejected:
		return "The receiver has rejected this file, and a rejection outranks an answer."
	case x.Kind == docalias.OnceFile:
		return "This file has a declared type, which outranks an answer."
	case x.Verdict == ledger.Seen && x.Reason != ledger.ReasonFeedRepeats:
		return "This is a transport's retry, which is always held."
	case x.Changed, x.Verdict == ledger.Drift && x.Reason != ledger.ReasonEqualFile:
		return "This is a changed copy. An answer applies only to equal or empty files."
	}

	if strings.HasPrefix(x.Feed, docalias.AnonymousFeed) { // its SourceName may be only a Message-ID
		return "This file has neither a sender nor a name, so an answer would decide about other partners' files too. " +
			"Have the gateway set the header dedup-sender."
	}
	return ""
}
