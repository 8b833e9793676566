//go:build !unix

package setup

import "io/fs"

// sameOwner does nothing where a new file gets its directory's permissions.
func sameOwner(string, fs.FileInfo) error { return nil }
