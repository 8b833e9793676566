//go:build unix

package setup

import (
	"io/fs"
	"os"
	"syscall"
)

// sameOwner gives a file the user and group of another.
func sameOwner(path string, other fs.FileInfo) error {
	if owner, ok := other.Sys().(*syscall.Stat_t); ok {
		return os.Chown(path, int(owner.Uid), int(owner.Gid))
	}
	return nil
}
