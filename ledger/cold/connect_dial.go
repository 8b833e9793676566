package cold

import (
	"net"
	"strings"
	"syscall"
	"time"
)

// dialer detects a dead peer within seconds, by keepalives and the TCP user timeout.
// Otherwise a black-holed server would stall a session for 15 minutes.
func dialer(c Config) *net.Dialer {
	return &net.Dialer{
		Timeout: c.ConnectTimeout,
		KeepAliveConfig: net.KeepAliveConfig{
			Enable:   true,
			Idle:     10 * time.Second,
			Interval: 5 * time.Second,
			Count:    3,
		},
		Control: func(network, _ string, raw syscall.RawConn) error {
			if !strings.HasPrefix(network, "tcp") {
				return nil
			}
			return setUserTimeout(raw, c.TCPUserTimeout)
		},
	}
}
