package files

import (
	"os"
	"os/signal"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// Samba holds such a lease while a client caches a file, and gives it up when the kernel asks.
func TestReaderWaitsForALease(t *testing.T) {
	t.Parallel()
	path := spoolWith(t, "invoice").In + "/invoice"
	holder, err := os.OpenFile(path, os.O_RDWR, 0)
	require.NoError(t, err)
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, unix.SIGIO)
	defer signal.Stop(asked)
	_, err = unix.FcntlInt(holder.Fd(), unix.F_SETLEASE, unix.F_WRLCK)
	require.NoError(t, err)

	released := make(chan error)
	go func() {
		<-asked
		released <- holder.Close()
	}()
	records := slices.Collect(NewReader(100, nil).Records(path))

	require.NoError(t, <-released)
	require.NoError(t, records[0].Err)
	require.Equal(t, "invoice", string(records[0].Value))
}
