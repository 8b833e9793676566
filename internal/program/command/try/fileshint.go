package try

import (
	"regexp"
	"strings"

	"dedupledger/internal/core/msgkey"
)

var (
	mailHeader = regexp.MustCompile(`(?im)^(from|received|return-path):`)
	tableHead  = regexp.MustCompile(`^[^<{\[\r\n]+[,;\t][^\r\n]*\r?\n[^\r\n]*[,;\t]`)
)

// hintFor says how to read a file of a format that no built-in rule knows, or returns "".
func hintFor(reason string, value []byte) string {
	head := value[:min(len(value), 4096)]
	unknown := isUnknown(reason)
	switch format := msgkey.Sniff(value); {
	case format == msgkey.FormatMIME && mailHeader.Match(head) && (unknown || strings.HasPrefix(reason, "as4.")):
		return "An e-mail: save its attachments, and try those"
	case !unknown:
	case format == msgkey.FormatXML:
		return "Not JSON, and XML that these rules do not read; without --id and --config, try names its type or suggests one"
	case format == msgkey.Unknown && tableHead.Match(head):
		return "Not JSON, but a table: --id content finds identical files; for single rows, convert it to JSON Lines and use --id /COLUMN"
	}
	return ""
}

// isUnknown reports whether a dead letter has no fault but its format.
func isUnknown(reason string) bool {
	return reason == string(msgkey.KeyNotFound) || strings.HasSuffix(reason, ".unknown_root")
}
