package integration

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/testtopic"
)

const (
	endTxnKey = 26
	// endTxnFlexible is the first version of EndTxn with tagged fields.
	endTxnFlexible = 3
)

// liar answers commits with UNKNOWN_SERVER_ERROR after the broker has applied them.
type liar struct {
	prefix string // of the transactional ids lied to
	told   chan string

	mu   sync.Mutex
	lies int // left to tell
}

// liar returns a liar for the transactional ids with this prefix.
func (p *kafkaProxy) liar(prefix string) *liar {
	l := &liar{prefix: prefix, told: make(chan string, 100)}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.liars = append(p.liars, l)
	return l
}

func (p *kafkaProxy) liarOf(transactionalID string) *liar {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, l := range p.liars {
		if strings.HasPrefix(transactionalID, l.prefix) {
			return l
		}
	}
	return nil
}

// lie makes the next n commits be answered with a lie.
func (p *liar) lie(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lies = n
}

// awaitLie returns the transactional id of the next commit lied about.
func (p *liar) awaitLie(t *testing.T) string {
	t.Helper()
	select {
	case id := <-p.told:
		return id
	case <-time.After(hung.Limit):
		require.FailNow(t, "no transaction was committed through the proxy")
		return ""
	}
}

// request is a commit on its way.
type request struct {
	version int16
	id      string // transactional
	liar    *liar
}

// request notes commits: api key, api version, correlation id, client id, in
// flexible versions tagged fields, then the body.
func (c *kafkaConn) request(frame []byte) error {
	if binary.BigEndian.Uint16(frame) != endTxnKey {
		return nil
	}
	version := int16(binary.BigEndian.Uint16(frame[2:]))
	correlation := int32(binary.BigEndian.Uint32(frame[4:]))
	body := frame[10:]
	if n := int16(binary.BigEndian.Uint16(frame[8:])); n > 0 {
		body = body[n:]
	}
	if version >= endTxnFlexible {
		if body[0] != 0 {
			return errors.New("EndTxn request with tagged header fields")
		}
		body = body[1:]
	}
	r := kmsg.NewPtrEndTxnRequest()
	r.SetVersion(version)
	if err := r.ReadFrom(body); err != nil {
		return fmt.Errorf("reading an EndTxn request: %w", err)
	}
	if l := c.proxy.liarOf(r.TransactionalID); r.Commit && l != nil {
		c.mu.Lock()
		c.asked[correlation] = request{version, r.TransactionalID, l}
		c.mu.Unlock()
	}
	return nil
}

// response lies about commits that were carried out: correlation id, in
// flexible versions tagged fields, throttle time (4 bytes), error code.
func (c *kafkaConn) response(frame []byte) error {
	if len(frame) < 4 {
		return nil
	}
	correlation := int32(binary.BigEndian.Uint32(frame))
	c.mu.Lock()
	asked, ok := c.asked[correlation]
	delete(c.asked, correlation)
	c.mu.Unlock()
	if !ok {
		return nil
	}
	at := 8
	if asked.version >= endTxnFlexible {
		at++
	}
	if binary.BigEndian.Uint16(frame[at:]) == 0 && asked.liar.take() {
		unknown := kerr.UnknownServerError.Code
		binary.BigEndian.PutUint16(frame[at:], uint16(unknown))
		asked.liar.told <- asked.id
	}
	return nil
}

func (p *liar) take() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lies == 0 {
		return false
	}
	p.lies--
	return true
}

// TestLiar shows the harm on a plain producer: the answer is an error, the
// record is committed.
//
//suite:full
func TestLiar(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	k := proxiedKafka(t)
	p := k.liar("lied-to")
	admin, err := kgo.NewClient(kgo.SeedBrokers(k.addr()))
	require.NoError(t, err)
	t.Cleanup(admin.Close)
	adm := kadm.NewClient(admin)
	_, err = testtopic.Create(ctx, adm, 1, 1, nil, "out")
	require.NoError(t, err)

	c, err := kgo.NewClient(kgo.SeedBrokers(k.addr()), kgo.TransactionalID("lied-to"), kgo.DefaultProduceTopic("out"))
	require.NoError(t, err)
	t.Cleanup(c.Close)
	p.lie(1)
	require.NoError(t, c.BeginTransaction())
	require.NoError(t, c.ProduceSync(ctx, kgo.StringRecord("a")).FirstErr())
	require.ErrorIs(t, c.EndTransaction(ctx, kgo.TryCommit), kerr.UnknownServerError)
	require.Equal(t, "lied-to", p.awaitLie(t))

	records, err := invariants.ReadCommitted(ctx, []string{k.addr()}, adm, "out")
	require.NoError(t, err)
	require.Len(t, records, 1)
}
