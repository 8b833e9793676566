package httpserver

import (
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// pipeListener has in-memory connections, whose deadlines follow the clock of synctest.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if c, open := <-l; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l pipeListener) Close() error {
	close(l)
	return nil
}

func (pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// connect starts a server, and returns a new connection to it.
func connect(t *testing.T) net.Conn {
	t.Helper()
	server := New(http.NotFoundHandler())
	listener := make(pipeListener)
	go func() { _ = server.Serve(listener) }() // ends with Close
	t.Cleanup(func() { require.NoError(t, server.Close()) })

	client, accepted := net.Pipe()
	listener <- accepted
	return client
}

func TestAClientThatPausesBeforeItsRequestIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := connect(t)
		time.Sleep(25 * time.Second) //nolint:forbidigo // moves the clock of synctest, and takes no time
		_, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
		require.NoError(t, err)

		response, err := io.ReadAll(c) // ends when the server closes the idle connection
		require.NoError(t, err)
		require.Contains(t, string(response), "HTTP/1.1 404")
	})
}

func TestAClientThatSendsNothingIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		response, err := io.ReadAll(connect(t))
		require.NoError(t, err)
		require.Empty(t, response)
		require.LessOrEqual(t, time.Since(began), 30*time.Second)
	})
}
