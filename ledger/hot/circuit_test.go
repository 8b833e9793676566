package hot

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

var (
	errDown  = errors.New("down")
	errLogin = errors.New("login refused")
)

type circuitBundle struct {
	*circuit
	t   *testing.T
	log lines
}

// withCircuit runs a test on a fake clock, with a circuit that opens after three errors.
func withCircuit(t *testing.T, timeout time.Duration, test func(*testing.T, *circuitBundle)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &circuitBundle{t: t}
		b.circuit = newCircuit(&Config{
			Circuit: Circuit{Errors: 3, Open: 2 * time.Second}, Timeout: timeout, Log: logTo(&b.log),
			Explain: func(err error) string {
				if errors.Is(err, errLogin) {
					return "check the login"
				}
				return ""
			},
		})
		test(t, b)
	})
}

func (b *circuitBundle) call(errs ...error) {
	b.t.Helper()
	for _, err := range errs {
		done, ok := b.allow()
		require.True(b.t, ok)
		done(err)
	}
}

func (b *circuitBundle) probe(err error) {
	b.t.Helper()
	<-time.After(b.cfg.Open + 1)
	b.call(err)
}

func (b *circuitBundle) requireRefusal() {
	b.t.Helper()
	_, ok := b.allow()
	require.False(b.t, ok)
}

func TestCircuitOpensAfterErrorsInARow(t *testing.T) {
	t.Parallel()
	withCircuit(t, 0, func(t *testing.T, b *circuitBundle) {
		b.call(errDown, errDown, nil, errDown, context.Canceled, errDown)
		require.False(t, b.isOpen())
		b.call(errDown)
		require.True(t, b.isOpen())
		b.requireRefusal()
	})
}

func TestAShortPauseLeavesTheCircuitClosed(t *testing.T) {
	t.Parallel()
	withCircuit(t, 100*time.Millisecond, func(t *testing.T, b *circuitBundle) {
		pause := func(milliseconds int) {
			for ; milliseconds > 0 && !b.isOpen(); milliseconds-- {
				<-time.After(time.Millisecond)
				b.call(context.DeadlineExceeded)
			}
		}
		for range 3 {
			pause(120)
			require.False(t, b.isOpen())
			b.call(nil)
			<-time.After(time.Minute) // idle time does not count
		}
		pause(250)
		require.True(t, b.isOpen())
		require.Contains(t, b.log.all()[0], "redis.timeout")
	})
}

func TestCircuitLetsOneProbeThrough(t *testing.T) {
	t.Parallel()
	withCircuit(t, 0, func(t *testing.T, b *circuitBundle) {
		straggler, _ := b.allow()
		b.call(errDown, errDown, errDown)
		<-time.After(b.cfg.Open - 1)
		b.requireRefusal()
		<-time.After(2)
		probed, ok := b.allow()
		require.True(t, ok)
		straggler(nil)
		b.requireRefusal()
		probed(errDown)
		b.requireRefusal()

		b.probe(context.Canceled)
		require.True(t, b.isOpen(), "a cancelled probe is no answer")
		b.call(nil)
		require.False(t, b.isOpen())
	})
}

func TestCircuitLogsEachCauseOnce(t *testing.T) {
	t.Parallel()
	withCircuit(t, 0, func(t *testing.T, b *circuitBundle) {
		b.call(errDown, errDown, errDown)
		b.probe(errDown)
		require.Equal(t, "down", b.trouble())
		for range 3 {
			b.probe(errLogin)
		}
		require.Equal(t, "refused: check the login", b.trouble())
		b.probe(nil)
		b.call(nil)
		require.Empty(t, b.trouble())
		require.Equal(t, []string{
			"WARN Redis is unreachable; continuing without the cache", "WARN Redis refuses the connection; continuing without the cache", "INFO Redis is reachable again",
		}, b.log.all())
	})
}
