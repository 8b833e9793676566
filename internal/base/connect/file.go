package connect

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// FileError reports an unusable password or certificate file. Files are validated at
// startup, so a later error usually means a rotation is in progress.
type FileError struct {
	What string // "CA file", "certificate file", "key file", "password file"
	File string
	Err  error
}

func (e *FileError) Error() string {
	err := e.Err
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err // the file is named already
	}
	return fmt.Sprintf("%s %s: %v", e.What, e.File, err)
}

func (e *FileError) Unwrap() error { return e.Err }

// Temporary makes clients retry, because a rotation may be in progress.
func (e *FileError) Temporary() bool { return true }

var (
	errEmpty   = errors.New("empty")
	errNoFile  = errors.New("not a regular file")
	errNoCerts = errors.New("holds no certificate: write PEM, -----BEGIN CERTIFICATE-----")
	errNoKey   = errors.New("holds no private key: write PEM, -----BEGIN PRIVATE KEY-----, without a passphrase")
)

// readFile reads a regular file of limited size.
func readFile(what, file string, limit int64) ([]byte, error) {
	info, err := os.Stat(file)
	switch {
	case err != nil:
		return nil, &FileError{what, file, err}
	case !info.Mode().IsRegular():
		return nil, &FileError{what, file, errNoFile}
	case info.Size() > limit:
		return nil, &FileError{what, file, fmt.Errorf("longer than %d bytes", limit)}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, &FileError{what, file, err}
	}
	return text, nil
}
