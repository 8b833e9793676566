package outbox

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"
)

// FileSender drops each payload into a directory as "partner+key". The file appears
// atomically; readers must ignore names that start with a dot.
type FileSender struct {
	Dir string
	// Suffix ends the file name, for example ".edi", unless the agreement has one.
	Suffix string
}

// Send returns once the file and its directory entry are on disk.
func (s *FileSender) Send(_ context.Context, d *Delivery) error {
	dir, err := os.OpenRoot(s.Dir)
	if err != nil {
		return fileFailure(err, "file.no_directory")
	}
	defer func() { _ = dir.Close() }()
	name := strings.ReplaceAll(d.Partner, ":", "=") + "+" + d.Key + cmp.Or(d.Destination.Suffix, s.Suffix) // Windows shares forbid colons
	if differs(dir, name, d.Payload) {
		return &SendError{Code: "file.exists"} // another message, not yet collected
	}
	if err := writeAtomically(dir, name, d.Payload); err != nil {
		return fileFailure(err, "file.write_failed")
	}
	return nil
}

// fileFailure names the causes that an operator can fix, and otherwise uses code.
func fileFailure(err error, code string) error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		code = "file.permission_denied"
	case errors.Is(err, syscall.EROFS):
		code = "file.read_only"
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		code = "file.disk_full"
	}
	return &SendError{Code: code, Pause: true, Err: err}
}

// differs reports whether the file exists with other content. It holds no second copy in memory.
func differs(dir *os.Root, name string, content []byte) bool {
	f, err := dir.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	old, want := sha256.New(), sha256.Sum256(content)
	_, err = io.Copy(old, f)
	return err != nil || !bytes.Equal(old.Sum(nil), want[:])
}

func writeAtomically(dir *os.Root, name string, content []byte) error {
	temporary := "." + rand.Text() + ".tmp"
	f, err := dir.Create(temporary)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = dir.Rename(temporary, name)
	}
	if err != nil {
		return errors.Join(err, dir.Remove(temporary))
	}
	parent, err := dir.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(parent.Sync(), parent.Close())
}
