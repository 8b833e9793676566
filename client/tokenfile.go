package client

import "strings"

// tokenIn returns the token in a file's text. Windows tools add a byte order mark or
// write UTF-16, which for ASCII only adds zero bytes.
func tokenIn(text string) string {
	if strings.HasPrefix(text, "\xff\xfe") || strings.HasPrefix(text, "\xfe\xff") {
		text = strings.ReplaceAll(text[2:], "\x00", "")
	}
	return strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))
}
