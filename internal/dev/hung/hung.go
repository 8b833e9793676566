// Package hung has the one limit after which a test stops waiting.
package hung

import "time"

// Limit ends a wait for something that must happen. A passing test never reaches it, even on a
// starved machine. It is below franz-go's metadata refresh of five minutes, which would otherwise
// hide a client that is stuck.
const Limit = 3 * time.Minute
