package feed

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/mail"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

// Headers looks up a record's header, as in msgkey.Message. It may be nil.
type Headers = func(name string, back int) ([]byte, bool)

// Sender returns the producer's dedup-sender, or else the transport's sender, as a key's field. "" is unknown.
func Sender(header Headers, transportID string) string {
	if named := senderIn(header, topics.HeaderSender); named != "" {
		return named
	}
	if transports := docalias.TransportSender(transportID); transports != "" {
		return transports
	}
	return senderIn(header, msgkey.HeaderAS2From, msgkey.HeaderOFTP2Orig, msgkey.HeaderSFTPAccount, msgkey.HeaderClientID)
}

func senderIn(header Headers, names ...string) (sender string) {
	for i := 0; i < len(names) && sender == "" && header != nil; i++ {
		value, _ := header(names[i], 0)
		sender = docalias.SenderField(value)
	}
	return sender
}

// MailSender returns the From address of a mail as a key's field, or "".
func MailSender(value []byte) string {
	message := readMail(value)
	if message == nil {
		return ""
	}

	from := message.Header.Get("From")
	address, err := mail.ParseAddress(from[max(0, strings.LastIndexByte(from, '<')):]) // the name may be in any charset
	if err != nil {
		return ""
	}
	return docalias.SenderField([]byte(strings.ToLower(address.Address)))
}

// MailPrefix starts the transport ID of a mail.
const MailPrefix = "mail:"

// MailID returns the transport ID of a mail whose files have a digest, or "" if it has no Message-ID.
// Some programs use one Message-ID for all their mails, so the sender, the date and the content count too.
// closed reports whether the mail is of a kind that shows if it is cut off.
func MailID(value, digest []byte) (id string, closed bool) {
	message := readMail(value)
	if message == nil || message.Header.Get("Message-Id") == "" {
		return "", false
	}

	header := message.Header
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %x", header.Get("Message-Id"), header.Get("From"), header.Get("Date"), digest))
	return fmt.Sprintf("%s%.16x", MailPrefix, sum), strings.HasPrefix(strings.ToLower(header.Get("Content-Type")), "multipart/")
}

// readMail reads only the header. It returns nil if there is none.
func readMail(value []byte) *mail.Message {
	const maxHeader = 64 << 10

	if bytes.HasPrefix(value, []byte("From ")) { // the first line of a mail in an mbox file
		_, value, _ = bytes.Cut(value, []byte("\n"))
	}
	message, _ := mail.ReadMessage(bytes.NewReader(value[:min(len(value), maxHeader)]))
	return message
}
