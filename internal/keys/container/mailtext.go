package container

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/account"
)

// Limits of the search for accounts. Past them, all of the text or all of its accounts count.
const (
	maxMailText = 256 << 10
	maxAccounts = 32
)

// isInlineFile reports whether a part that isMailText has accepted may be a file: an image, a table,
// or a further plain text. Before key version 7 these count as text.
func isInlineFile(part msgkey.Part, followsBody bool) bool {
	if hasMediaType(part, "text/plain") {
		return followsBody || isTable(part.Content)
	}
	return hasMediaType(part, "image/")
}

func hasMediaType(part msgkey.Part, prefix string) bool {
	contentType, _ := part.Header(msgkey.HeaderContentType, 0)
	return hasPrefix(bytes.ToLower(bytes.TrimSpace(contentType)), prefix)
}

// isTable reports whether a text has several lines, and a separator of CSV in each.
func isTable(text []byte) bool {
	rows := 0
	for line := range bytes.Lines(bytes.TrimSpace(text)) {
		line = bytes.TrimSpace(line)
		commas := bytes.Count(bytes.TrimSuffix(line, []byte(",")), []byte(","))
		inProse := bytes.Count(line, []byte(", "))
		if commas == inProse && !bytes.ContainsAny(line, ";|\t") {
			return false
		}
		rows++
	}
	return rows > 1
}

func (it *Item) isProse() bool { return it.Kind == MailText && !it.inline }

// newAccounts returns a digest of the bank accounts that a mail's text names and none of files has,
// or nil. From key version 7, that is all that counts of the text.
func (c *Contents) newAccounts(files [][]byte) []byte {
	var text []byte
	for i := range c.Items {
		if it := &c.Items[i]; it.isProse() {
			text = append(append(text, it.Content...), "\n.\n"...)
		}
	}
	if len(text) > maxMailText {
		return digestOf(text)
	}

	accounts := account.InMail(string(text))
	for _, file := range files {
		if len(accounts) == 0 || len(accounts) > maxAccounts {
			break
		}
		written := account.Compact(file)
		accounts = slices.DeleteFunc(accounts, func(a string) bool { return strings.Contains(written, withoutCountry(a)) })
	}
	return digestOf([]byte(strings.Join(accounts, " ")))
}

// withoutCountry drops the prefix of an IBAN, which Polish invoices omit.
func withoutCountry(id string) string { return strings.TrimLeft(id, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") }

// digestOf returns nil for no data.
func digestOf(data []byte) []byte {
	if len(data) == 0 {
		return nil
	}
	sum := sha256.Sum256(data)
	return sum[:]
}
