package installation

import (
	"errors"
	"net"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"
)

func TestAnOpenPortIsNoDatabase(t *testing.T) {
	t.Parallel()
	const hangsUp = ""
	for code, isGone := range map[string]bool{hangsUp: true, "3D000": true, "57P03": true, "28P01": false, "53300": false} {
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		require.NoError(t, err)
		go func() {
			defer listener.Close()
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			defer conn.Close()
			server := pgproto3.NewBackend(conn, conn)
			if _, err := server.ReceiveStartupMessage(); err == nil && code != hangsUp {
				server.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: code})
				_ = server.Flush() // the client reports a failure
			}
		}()
		address := listener.Addr().String() + "/dedup"
		_, err = Login(func() (string, error) { return "postgres://app@" + address + "?sslmode=disable", nil }).Home(t.Context(), address)
		require.Error(t, err)
		require.Equal(t, isGone, errors.Is(err, ErrGone), err)
	}
}

func TestLoginKeepsTheTLSMode(t *testing.T) {
	t.Parallel()
	login := Login(func() (string, error) { return "postgres://app@new1,new2/restored?sslmode=verify-full", nil })
	c, err := login.at("old:6432/dedup")
	require.NoError(t, err)
	require.Equal(t, []string{"old:6432/dedup"}, Addresses(&c.Config))
	require.Equal(t, "old", c.TLSConfig.ServerName)
	require.False(t, c.TLSConfig.InsecureSkipVerify)
	require.Empty(t, c.Fallbacks)
	_, err = login.at("/run/postgresql:5432/dedup")
	require.Error(t, err)
}
