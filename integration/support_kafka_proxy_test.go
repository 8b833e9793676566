package integration

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/proxy"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
)

const maxFrame = 128 << 20

// kafkaProxy holds back requests (stop) and fails commits (liar) of chosen
// clients. Clients follow a broker's advertised address, so it needs a broker of
// its own. All tests share the pair.
type kafkaProxy struct {
	once  sync.Once
	proxy *proxy.Proxy
	err   error

	mu    sync.Mutex
	stops []*stop
	liars []*liar
}

// proxiedKafka starts the proxy and its broker on first use.
func proxiedKafka(t *testing.T) *kafkaProxy {
	t.Helper()
	p := &shared.proxied
	p.once.Do(func() { p.err = p.start(context.WithoutCancel(t.Context())) })
	require.NoError(t, p.err)
	return p
}

func (p *kafkaProxy) start(ctx context.Context) (err error) {
	if p.proxy, err = proxy.Listen(proxy.AnyPort); err != nil {
		return err
	}
	k, err := shared.services.StartKafka(ctx, devservices.KafkaOptions{Advertised: p.addr()})
	if err != nil {
		return err
	}
	p.proxy.Serve(k.Addr(), func() (requests, responses proxy.Pipe) {
		c := &kafkaConn{proxy: p, asked: map[int32]request{}}
		return c.requests, c.responses
	})
	return nil
}

func (p *kafkaProxy) addr() string { return p.proxy.Addr() }

func (p *kafkaProxy) close() {
	if p.proxy != nil {
		p.proxy.Close()
	}
}

// kafkaConn is one connection through the proxy.
type kafkaConn struct {
	proxy *kafkaProxy
	mu    sync.Mutex
	asked map[int32]request // commits in flight, by correlation id
}

func (c *kafkaConn) requests(broker, client net.Conn) {
	in := bufio.NewReader(client)
	copyKafkaFrames(broker, in, func(frame []byte) error {
		if len(frame) < 10 {
			return errors.New("request without a header")
		}
		if s := c.proxy.stopOf(frame); s != nil {
			s.once.Do(func() { s.frame, s.conn = frame, client; close(s.reached) })
			<-s.free
			// The EndTxn of a process that was killed meanwhile would commit a
			// transaction that the test expects to be aborted.
			if gone(client, in) {
				return net.ErrClosed
			}
		}
		return c.request(frame)
	})
}

func (c *kafkaConn) responses(client, broker net.Conn) {
	copyKafkaFrames(client, broker, c.response)
}

// copyKafkaFrames copies length-prefixed frames until the first error. Inspect may
// change a frame in place.
func copyKafkaFrames(to io.Writer, from io.Reader, inspect func(frame []byte) error) {
	for {
		var size [4]byte
		if _, err := io.ReadFull(from, size[:]); err != nil {
			return
		}
		n := binary.BigEndian.Uint32(size[:])
		if n > maxFrame {
			return
		}
		frame := make([]byte, n)
		if _, err := io.ReadFull(from, frame); err != nil || inspect(frame) != nil {
			return
		}
		if _, err := to.Write(append(size[:], frame...)); err != nil {
			return
		}
	}
}

// The moments of a batch, each by the request that is next (Kafka protocol, API
// keys).
const (
	beforeProduce int16 = 0  // registered, nothing produced
	beforeOffsets int16 = 28 // outputs produced, the offsets not yet in the transaction
	beforeEnd     int16 = 26 // outputs and offsets in the transaction, not committed
)

// stop is a moment at which a filter waits.
type stop struct {
	client string // prefix of its Kafka client ids
	key    int16

	once    sync.Once
	reached chan struct{} // closed when the filter has come to the moment
	free    chan struct{} // closed when it may go on
	frame   []byte        // the first request held, once reached
	conn    net.Conn      // its connection
}

// stop makes the bundle's filter of that slot wait where the request with the
// key is next. It ends with the test.
func (p *kafkaProxy) stop(t *testing.T, b *bundle, slot int, key int16) *stop {
	t.Helper()
	s := &stop{
		client: "dedup-ledger-" + b.group + "-" + strconv.Itoa(slot) + "-", key: key,
		reached: make(chan struct{}), free: make(chan struct{}),
	}
	p.mu.Lock()
	p.stops = append(p.stops, s)
	p.mu.Unlock()
	t.Cleanup(func() {
		if !isClosed(s.free) {
			close(s.free)
		}
	})
	return s
}

func (s *stop) await(t *testing.T) {
	t.Helper()
	select {
	case <-s.reached:
	case <-time.After(hung.Limit):
		require.FailNow(t, "the filter did not come to the moment")
	}
}

// gone tells whether the client has closed its side.
func gone(client net.Conn, in *bufio.Reader) bool {
	_ = client.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
	_, err := in.Peek(1)
	_ = client.SetReadDeadline(time.Time{})
	return err != nil && !errors.Is(err, os.ErrDeadlineExceeded)
}

func (p *kafkaProxy) stopOf(request []byte) *stop {
	key := int16(binary.BigEndian.Uint16(request))
	name := int(int16(binary.BigEndian.Uint16(request[8:])))
	if name < 0 || len(request) < 10+name {
		return nil
	}
	client := string(request[10 : 10+name])
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.stops {
		if s.key == key && strings.HasPrefix(client, s.client) && !isClosed(s.free) {
			return s
		}
	}
	return nil
}
