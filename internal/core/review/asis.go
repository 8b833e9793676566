package review

import "strings"

// unopened matches the reason codes that blame the hub's limits, and not the file or its scope.
var unopened = codes(strings.Join([]string{
	`payload\.(archive|gzip|zip)`,
	`container\..*`,
	`split\.(secured|attachments|too_many_parts|too_large)`,
	`.*\.multiple_(documents|invoices|interchanges|transmissions|messages|user_messages)`,
	`.*\.(encrypted|not_supported|unknown_root)`,
	`p7m\.(compressed|detached)`,
	`xml\.(dtd_forbidden|too_deep)`,
	`pdf\.no_invoice`,
	`pdf\.broken`, // viewers read much that the hub does not
	`edifact\.interactive`,
	`key\.not_found`,
}, "|"))

// Unopened reports whether a dead letter's file may be sound, so that it can be released as-is.
func Unopened(reason string) bool { return unopened.MatchString(reason) }
