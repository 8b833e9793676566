package state

import (
	"time"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// Feed describes the file about which a clerk gave an answer: a lasting decision about the equal or empty
// files that one sender sends under one name. The Decision has the answer as its Place, tenant:flow as
// its Scope, and review.Answer.Key as its Key.
type Feed struct {
	Sender string `json:"sender,omitempty"`
	Name   string `json:"name,omitempty"`
	Empty  bool   `json:"empty,omitempty"`
}

// DescribeFile completes the Document of a file without a number. reg is the file with its record's time.
//
// An equal file has the contents of an earlier one, and its release is a message of its own. For example,
// Tuesday's stock.csv equals Monday's, is held and is released:
//
//	r.Key          file:sha256:A  the held copy's dedup-key. It is Monday's too, because it hashes the contents
//	d.Keys[0]      file:sha256:A  on entry: the key that the rules give the contents now
//	reg.CopyKey()  file:sha256:B  hashes r.Key with Tuesday's transmission, and replaces d.Keys[0]
//	r.RowKey       file:sha256:B  dedup_advance_resend later takes it from d.Keys[0], and inserts a row for it
//
// The release goes to clean under B, and a retry of Tuesday's upload is SEEN of that row.
func (r *Resend) DescribeFile(reg ledger.Registration) {
	d := r.Document
	d.Date = reg.Document.Date
	d.Sender = reg.Document.Sender
	d.Feed = reg.Document.Feed
	d.State = reg.Document.State
	if d.Feed == "" && !docalias.IsFile(d.Keys[0]) {
		return
	}
	d.Name = reg.Document.Name
	d.RecordTime = reg.RecordTime

	// Keep the key under which the file was held. A retry of Tuesday's upload is held under B, while its
	// contents give A, which is the row of Monday's message.
	if docalias.IsFile(d.Keys[0]) && docalias.IsFile(r.Key) && d.Scope == r.Scope && d.Keys[0] != r.Key {
		d.Keys = []string{r.Key}
	}

	reg.Keys = []ledger.Key{{Key: r.Key}}
	// CopyKey gives no key to a file of the class state. If its type was declared so after it was held,
	// its retry is still looked up under the earlier rules, so the release needs the key that those give.
	reg.Document.State = false
	reg.Attempt = r.ID.String() // names the transmission if the file has no transport ID
	if key := reg.CopyKey(); r.EqualFile && key != "" {
		d.Scope = r.Scope
		d.Keys = []string{key}
		d.Kind = docalias.CopyFile
	}
}

// hasOwnRow reports whether the release of an equal file has inserted a row under its copy key,
// or that of a copy which was held with its neighbor has one under its own key.
func (r *Resend) hasOwnRow() bool { return (r.EqualFile || r.Neighbor) && !r.RegisteredAt.IsZero() }

// TakeOwnWindow gives such a release the window of the row that it has got, and reports whether it has one.
func (r *Resend) TakeOwnWindow() bool {
	if r.hasOwnRow() {
		r.FirstSeenAt = r.RegisteredAt
		r.ExpiresAt = r.RegisteredAt.Add(time.Duration(r.Document.Seconds) * time.Second)
	}
	if r.hasOwnRow() && r.Neighbor {
		r.Scope = r.Document.Scope
		r.Matched = ""
	}
	return r.hasOwnRow()
}

// CleanKey returns the dedup-key of the released record.
func (r *Resend) CleanKey() string {
	if r.hasOwnRow() {
		return r.RowKey
	}
	return r.Key
}
