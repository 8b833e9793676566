//go:build !linux

package cold

import (
	"syscall"
	"time"
)

// setUserTimeout does nothing outside Linux; only keepalives apply.
func setUserTimeout(syscall.RawConn, time.Duration) error { return nil }
