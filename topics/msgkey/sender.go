package msgkey

import "strings"

// Sender returns a key's scheme and sender, such as edifact:4098765000014:14, or only
// the scheme. It is safe to log because it has no message number.
func Sender(key string) string {
	scheme, rest, ok := strings.Cut(key, ":")
	fields := strings.Split(rest, "/") // an encoded part has none
	switch {
	case !ok:
		return ""
	case len(fields) < 2:
		return scheme
	}
	if x, known := byScheme[scheme]; known {
		if sender := x.sender(fields); len(sender) > 0 {
			return scheme + ":" + strings.Join(sender, "/")
		}
	}
	return scheme
}

// These select the sender among a key's two or more fields.

func firstField(fields []string) []string { return fields[:1] }

func firstTwoFields(fields []string) []string { return fields[:2] }

func noSender([]string) []string { return nil }

func cxmlSender(fields []string) []string {
	if len(fields) > 2 { // payloadID, sender, order
		return fields[1:2]
	}
	return nil
}
