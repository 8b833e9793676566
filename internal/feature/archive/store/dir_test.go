package store

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFullDiskLeavesNoPartialFile(t *testing.T) {
	t.Parallel()
	d := NewDir(t.TempDir())
	d.write = func(f *os.File, data []byte) (int, error) {
		n, _ := f.Write(data[:2])
		return n, syscall.ENOSPC
	}
	require.ErrorIs(t, d.Put(t.Context(), "a/b", []byte("data"), PutOptions{}), syscall.ENOSPC)
	names, err := List(t.Context(), d, "a/")
	require.NoError(t, err)
	require.Empty(t, names)
}

func TestPutNeverOverwrites(t *testing.T) {
	t.Parallel()
	d := NewDir(t.TempDir())
	require.NoError(t, d.Put(t.Context(), "a/b", []byte("first"), PutOptions{}))
	require.ErrorIs(t, d.Put(t.Context(), "a/b", []byte("second"), PutOptions{}), ErrExists)
	data, err := d.Get(t.Context(), "a/b", 1, 3)
	require.NoError(t, err)
	require.Equal(t, "irs", string(data))
}
