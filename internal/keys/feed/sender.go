package feed

import (
	"bytes"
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
	const maxHeader = 64 << 10

	if bytes.HasPrefix(value, []byte("From ")) { // the first line of a mail in an mbox file
		_, value, _ = bytes.Cut(value, []byte("\n"))
	}
	message, err := mail.ReadMessage(bytes.NewReader(value[:min(len(value), maxHeader)]))
	if err != nil {
		return ""
	}

	from := message.Header.Get("From")
	address, err := mail.ParseAddress(from[max(0, strings.LastIndexByte(from, '<')):]) // the name may be in any charset
	if err != nil {
		return ""
	}
	return docalias.SenderField([]byte(strings.ToLower(address.Address)))
}
