// Package files lists and reads the files and folders that a user gives to `dedup try`,
// `dedup send` and `dedup demo`, so that all three see the same records in the same order.
package files

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// MaxFiles bounds a listing, which is kept in memory.
const MaxFiles = 1_000_000

// Skipped is an entry of a folder, or a part of a file, that yields no record.
type Skipped struct {
	File  string `json:"file"`
	Cause string `json:"cause"`
	// Failed means that it may hold documents, so the command has not done all that was asked.
	Failed bool `json:"failed"`
}

// Unreadable describes a file that could not be read.
func Unreadable(path string, err error) Skipped {
	return Skipped{File: path, Cause: cause(err).Error(), Failed: true}
}

// cause removes the path from an error, because callers print it escaped.
func cause(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	return err
}

// Failures counts the entries that may hold documents.
func Failures(all []Skipped) (n int) {
	for _, s := range all {
		if s.Failed {
			n++
		}
	}
	return n
}

// Progress reports on a step. total is 0 while it is unknown.
type Progress func(step string, done, total int64)

// Listing is the files to read, in order.
type Listing struct {
	Paths   []string
	Times   []int64 // per path, under ByTime: its modification in Unix microseconds
	Order   string  // in words
	Skipped []Skipped

	folders []string // those that were named
}

// ShortName returns a listed path from the name of its folder on, such as archive/2026/a.edi for
// the folder /srv/archive. Of a file that was named itself, it returns the last element.
func (l *Listing) ShortName(path string) string {
	for _, folder := range l.folders {
		if within, err := filepath.Rel(folder, path); err == nil && filepath.IsLocal(within) {
			return filepath.Join(filepath.Base(folder), within)
		}
	}
	return filepath.Base(path)
}

// List expands folders. A named file is always listed, even if it is hidden or named twice.
// Inside folders, links are followed and nothing is listed twice, which would look like a resend.
func List(ctx context.Context, names []string, order Order, progress Progress) (*Listing, error) {
	w := walker{
		listed: map[[16]byte]bool{}, progress: progress,
		Order: order.describe(len(names)),
	}
	for _, name := range names {
		if _, err := os.Lstat(name); errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%q: %w", name, cause(err))
		}
		if err := w.follow(ctx, name, ""); err != nil {
			return nil, err
		}
	}
	if w.listed = nil; order == ByTime {
		w.Times = sortByTime(ctx, w.Paths, progress)
	}
	return new(w.Listing), context.Cause(ctx)
}

type walker struct {
	Listing
	listed   map[[16]byte]bool // by a hash of the absolute path without links
	progress Progress
}

// follow visits an argument, or the target of a link in the folder parent. A link to a folder
// around it would lead to that folder's other files, which nobody has named.
func (w *walker) follow(ctx context.Context, path, parent string) error {
	info, err := os.Stat(path)
	if err != nil {
		w.Skipped = append(w.Skipped, Unreadable(path, err))
		return nil
	}
	target, _ := filepath.Abs(path)
	target, _ = filepath.EvalSymlinks(target) // a pipe has none
	if parent != "" && contains(target, parent) {
		w.Skipped = append(w.Skipped, Skipped{File: path, Cause: "a link to a folder that contains it"})
		return nil
	}
	return w.visit(ctx, path, cmp.Or(target, path), info.Mode(), parent == "")
}

func contains(folder, path string) bool {
	way, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(way)
}

func (w *walker) visit(ctx context.Context, path, target string, mode fs.FileMode, named bool) error {
	sum := sha256.Sum256([]byte(target))
	again := w.listed[[16]byte(sum[:])]
	w.listed[[16]byte(sum[:])] = true
	switch {
	case len(w.Paths)+len(w.Skipped) >= MaxFiles:
		return fmt.Errorf("more than %d files: name fewer folders", MaxFiles)
	case again && (mode.IsDir() || !named):
		w.Skipped = append(w.Skipped, Skipped{File: path, Cause: "already listed, through a link or another argument"})
	case mode.IsDir():
		if named {
			w.folders = append(w.folders, path)
		}
		return w.folder(ctx, path, target)
	case mode.IsRegular():
		w.Paths = append(w.Paths, path)
	default: // reading a pipe or a device might never end
		w.Skipped = append(w.Skipped, Skipped{File: path, Cause: "not a regular file", Failed: named})
	}
	return context.Cause(ctx)
}

func (w *walker) folder(ctx context.Context, path, target string) error {
	w.progress("listing files", int64(len(w.Paths)), 0)
	entries, err := os.ReadDir(path)
	if err != nil {
		w.Skipped = append(w.Skipped, Unreadable(path, err))
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return compareNames(a.Name(), b.Name()) })
	for i, e := range entries {
		entries[i] = nil // a million of them take 100 MB
		var err error
		switch child := filepath.Join(path, e.Name()); {
		case hidden(e.Name()):
			w.Skipped = append(w.Skipped, Skipped{File: child, Cause: "hidden"})
		case e.Type()&fs.ModeSymlink != 0:
			err = w.follow(ctx, child, target)
		default:
			err = w.visit(ctx, child, filepath.Join(target, e.Name()), e.Type(), false)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hidden includes what Windows and macOS hide, and leave in a copied folder.
func hidden(name string) bool {
	return name[0] == '.' || name == "__MACOSX" || strings.EqualFold(name, "Thumbs.db") || strings.EqualFold(name, "desktop.ini")
}
