package auth

import (
	"context"
	"crypto/sha256"
	"log/slog"
	"sync/atomic"
	"time"
)

// every is how often the file is looked at: so long a token that was taken away
// may still be used.
const every = time.Second

// File is a tokens file as it is now.
type File struct {
	name string
	log  *slog.Logger
	book atomic.Pointer[Book]

	// Of Reload alone.
	sum  [32]byte // of the text that book was made of, or that was refused
	said string   // the fault that was logged last
}

// Open reads the file. The error is setting.Problems.
func Open(name string, log *slog.Logger) (*File, error) {
	text, book, err := read(name)
	if err != nil {
		return nil, err
	}
	f := &File{name: name, log: log, sum: sha256.Sum256(text)}
	f.book.Store(book)
	book.expired(log, time.Now())
	return f, nil
}

// Now is what the file says.
func (f *File) Now() *Book { return f.book.Load() }

// Watch reads the file again when it changes, until ctx ends.
func (f *File) Watch(ctx context.Context) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			f.Reload()
		}
	}
}

// Reload takes a changed file. It compares the text and not its time: a file may
// be written in two steps within one tick of the clock, and a mounted secret is
// replaced by turning a link. One that cannot be used is reported once, and what
// was there stays in force. It is called from one goroutine.
func (f *File) Reload() {
	text, book, err := read(f.name)
	if err != nil {
		f.refuse(err)
		return
	}
	sum := sha256.Sum256(text)
	if sum == f.sum && f.said == "" {
		return
	}
	f.log.Info("tokens were read again", "file", f.name, "clients", book.Clients(), "tokens", len(book.entries))
	f.sum, f.said = sum, ""
	f.book.Store(book)
	book.expired(f.log, time.Now())
}

func (f *File) refuse(err error) {
	if f.said == err.Error() {
		return
	}
	f.said = err.Error()
	f.log.Warn("the changed tokens file is not used, the tokens of before stay in force", "file", f.name, "error", err)
}
