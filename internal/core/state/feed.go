package state

import (
	"time"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// Feed describes the file about which an answer was given. The Decision has the answer as its Place,
// tenant:flow as its Scope, and review.Answer.Key as its Key.
type Feed struct {
	Sender string `json:"sender,omitempty"`
	Name   string `json:"name,omitempty"`
	Empty  bool   `json:"empty,omitempty"`
}

// DescribeFile completes the Document of a file without a number. reg is the file with its record's time.
// An equal file gets a key of its own, beside the row that held it.
func (r *Resend) DescribeFile(reg ledger.Registration) {
	d := r.Document
	d.Sender = reg.Document.Sender
	d.Feed = reg.Document.Feed
	d.State = reg.Document.State
	if d.Feed == "" && !docalias.IsFile(d.Keys[0]) {
		return
	}
	d.Name = reg.Document.Name
	d.RecordTime = reg.RecordTime

	// The file may repeat a delivered copy. The row of its contents is then another message's.
	if docalias.IsFile(d.Keys[0]) && docalias.IsFile(r.Key) && d.Scope == r.Scope {
		d.Keys = []string{r.Key}
	}

	reg.Keys = []ledger.Key{{Key: r.Key}}
	reg.Document.State = false // a type that was declared since gives its retry the same key
	reg.Attempt = r.ID.String()
	if key := reg.CopyKey(); r.EqualFile && key != "" {
		d.Scope = r.Scope
		d.Keys = []string{key}
		d.Kind = docalias.CopyFile
	}
}

func (r *Resend) hasOwnRow() bool { return r.EqualFile && !r.RegisteredAt.IsZero() }

// TakeOwnWindow gives a released equal file the window of the row that it has got, and reports whether it has one.
func (r *Resend) TakeOwnWindow() bool {
	if r.hasOwnRow() {
		r.FirstSeenAt = r.RegisteredAt
		r.ExpiresAt = r.RegisteredAt.Add(time.Duration(r.Document.Seconds) * time.Second)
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
