package auth

import (
	"context"
	"crypto/sha256"
	"log/slog"
	"sync/atomic"
	"time"

	"dedupledger/internal/base/wait"
)

// reloadInterval bounds how long a removed token keeps working.
const reloadInterval = time.Second

// File is a tokens file that can be reloaded.
type File struct {
	name     string
	log      *slog.Logger
	tokenSet atomic.Pointer[TokenSet]

	// Used only by Reload.
	sum       [32]byte // hash of the loaded text
	lastError string   // last error logged
}

// Open reads the file. The error is setting.Problems.
func Open(name string, log *slog.Logger) (*File, error) {
	text, tokenSet, err := read(name)
	if err != nil {
		return nil, err
	}
	f := &File{name: name, log: log, sum: sha256.Sum256(text)}
	f.tokenSet.Store(tokenSet)
	tokenSet.warnExpired(log, time.Now())
	return f, nil
}

// Now returns the active tokens.
func (f *File) Now() *TokenSet { return f.tokenSet.Load() }

// Watch reads the file again when it changes, until ctx ends.
func (f *File) Watch(ctx context.Context) {
	for range wait.Ticks(ctx, reloadInterval) {
		f.Reload()
	}
}

// Reload loads the file if its content changed. Modification times would miss quick
// rewrites and symlink swaps. An invalid file is logged once and ignored. Reload is not safe
// for concurrent use.
func (f *File) Reload() {
	text, tokenSet, err := read(f.name)
	if err != nil {
		f.refuse(err)
		return
	}
	sum := sha256.Sum256(text)
	if sum == f.sum && f.lastError == "" {
		return
	}
	f.log.Info("reloaded the tokens file", "file", f.name, "clients", tokenSet.Clients(), "tokens", len(tokenSet.entries))
	f.sum, f.lastError = sum, ""
	f.tokenSet.Store(tokenSet)
	tokenSet.warnExpired(f.log, time.Now())
}

func (f *File) refuse(err error) {
	if f.lastError == err.Error() {
		return
	}
	f.lastError = err.Error()
	f.log.Warn("cannot reload the tokens file; the previous tokens stay active", "file", f.name, "error", err)
}
