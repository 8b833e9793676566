package topics

import "github.com/twmb/franz-go/pkg/kgo"

// The folder watcher writes an empty record, a notice, in place of a file that it cannot send. The
// filter makes that a dead letter, so that the file gets a review item.
const (
	HeaderUnsent = "unsent-file" // the folder watcher's notices, which have no value: why their file was not sent, as a reason code
)

// UnsentCode returns the reason code of a watcher's notice, or "" for any other record.
func UnsentCode(rec *kgo.Record) string {
	if len(rec.Value) > 0 {
		return ""
	}
	value, _ := Last(rec.Headers, HeaderUnsent)
	if code := string(value); code == CodeFileTooLarge || code == CodeFileUnreadable {
		return code
	}
	return ""
}
