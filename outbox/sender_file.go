package outbox

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"strings"
)

// FileSender drops each payload into a directory as "partner+key". The file appears
// atomically; readers must ignore names that start with a dot.
type FileSender struct {
	Dir string
	// Suffix ends the file name, for example ".edi".
	Suffix string
}

// Send returns once the file and its directory entry are on disk.
func (s *FileSender) Send(_ context.Context, d *Delivery) error {
	dir, err := os.OpenRoot(s.Dir)
	if err != nil {
		return &SendError{Code: "file.no_directory", Err: err}
	}
	defer func() { _ = dir.Close() }()
	name := strings.ReplaceAll(d.Partner, ":", "=") + "+" + d.Key + s.Suffix // Windows shares forbid colons
	if old, err := dir.ReadFile(name); err == nil && !bytes.Equal(old, d.Payload) {
		return &SendError{Code: "file.exists"} // another message, not yet collected
	}
	if err := writeAtomically(dir, name, d.Payload); err != nil {
		return &SendError{Code: "file.write_failed", Err: err}
	}
	return nil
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
