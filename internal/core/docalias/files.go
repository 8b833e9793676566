package docalias

import "strings"

// These start the key of a file that has no number of its own. A hash of its contents follows.
const (
	FileScheme = "file"
	FilePrefix = FileScheme + ":sha256:"
)

// The kinds of such files. They say what an equal file means, and dedup_equal_files reads them.
const (
	UnknownFile = "file"      // only a person can tell, unless its transport ID is known
	OnceFile    = "file.once" // a resend, unless it comes from another sender
	CopyFile    = "file.copy" // a resend: the key is that of one delivered copy, and no other transmission has it
)

// IsFile reports whether a key is that of a file without a number.
func IsFile(key string) bool { return strings.HasPrefix(key, FilePrefix) }

// TransportSender returns the sender that a transport ID names, such as ACME of as2:ACME/4711.
// The watcher's IDs name none.
func TransportSender(id string) string {
	_, fields, _ := strings.Cut(id, ":")
	if sender, _, named := strings.Cut(fields, "/"); named {
		return sender
	}
	return ""
}
