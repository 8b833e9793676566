package memledger

import (
	"encoding/hex"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

func isFile(r *ledger.Registration) bool { return len(r.Keys) > 0 && docalias.IsFile(r.Keys[0].Key) }

// transferOf names a file's transport ID within its flow.
func transferOf(r *ledger.Registration) string { return r.TenantFlow + " " + r.Document.Envelope }

// rowOfTransfer is dedup_match_transfers: the row that an earlier file with r's transport ID has, or nil.
func (m *Ledger) rowOfTransfer(r *ledger.Registration) *Row {
	if !isFile(r) {
		return nil
	}
	if row := m.transfers[m.digest(&ledger.Key{Key: transferOf(r)})]; m.isLive(row) {
		return row
	}
	return nil
}

// noteTransfer remembers a file that has made or met the row of its contents.
func (m *Ledger) noteTransfer(of *Row, r *ledger.Registration) {
	if !isFile(r) || r.Document.Envelope == "" {
		return
	}

	if m.rowOfTransfer(r) == nil {
		m.transfers[m.digest(&ledger.Key{Key: transferOf(r)})] = of
	}
	m.note(version{of: of, envelope: transferOf(r)})
}

func senderOf(r *ledger.Registration) docalias.Sender {
	return docalias.SenderOn(r.TenantFlow, r.Document.Sender, r.Document.Envelope)
}

func (m *Ledger) noteFirstSender(made *Row, r *ledger.Registration) {
	if r.Document.Kind == docalias.OnceFile {
		m.senders[made] = senderOf(r)
	}
}

// equalFile is dedup_equal_files: it reports whether a file with a known key needs a review.
func (m *Ledger) equalFile(of *Row, r *ledger.Registration) bool {
	known := func(text string) bool {
		_, is := m.keys[m.digestOf(version{of: of, envelope: text})]
		return is
	}

	resend := known(transferOf(r))
	if r.Document.Kind == docalias.OnceFile {
		sender := senderOf(r)
		resend = !sender.Differs(m.senders[of]) || known(sender.ID())
		m.note(version{of: of, envelope: sender.ID()})
	}
	m.noteTransfer(of, r)

	newText := !m.hasPayload(of, r) && m.note(versionOf(of, r, "changed")) // as of a mail with the same attachment
	return !resend && !newText
}

// sameContents is dedup_equal_files for a file that an alias has led to a row. It returns ledger.Result.Drift.
func (m *Ledger) sameContents(of *Row, r *ledger.Registration) string {
	key := r.Keys[0].Key
	id := r.Document.Envelope
	again := func(text string) bool { return !m.note(version{of: of, envelope: key + " " + text}) }

	resend := id != "" && (again(transferOf(r)) || of.envelope == m.shortText(id))
	if r.Document.Kind == docalias.OnceFile {
		resend = again(senderOf(r).ID()) || !senderOf(r).Differs(m.senders[of])
	}
	if id != "" && m.rowOfTransfer(r) == nil {
		m.transfers[m.digest(&ledger.Key{Key: transferOf(r)})] = of
	}

	onlyContents := key == docalias.FilePrefix+hex.EncodeToString(r.CanonicalSHA256[:])
	newText := !onlyContents && m.note(versionOf(of, r, "changed"))
	if resend && !newText {
		return ledger.ReasonRepeated
	}
	return ledger.ReasonEqualFile
}
