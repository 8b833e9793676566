package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"
)

// Dir is a Store in a directory. The directory must exist: creating it would hide a
// volume that failed to mount.
type Dir struct {
	root  string
	write func(*os.File, []byte) (int, error)
}

// NewDir does not touch the file system.
func NewDir(root string) *Dir { return &Dir{root, (*os.File).Write} }

func (d *Dir) String() string { return d.root }

func (d *Dir) path(name string) string { return filepath.Join(d.root, filepath.FromSlash(name)) }

func (d *Dir) check(ctx context.Context) error {
	if _, err := os.Stat(d.root); err != nil {
		return fmt.Errorf("the archive directory must exist: %w", err)
	}
	return ctx.Err()
}

// Put links a complete temporary file into place. Unlike a rename, a link never overwrites.
func (d *Dir) Put(ctx context.Context, name string, data []byte, _ PutOptions) error {
	if err := d.check(ctx); err != nil {
		return err
	}
	folder := d.path(path.Dir(name))
	if err := os.MkdirAll(folder, 0o750); err != nil {
		return err
	}
	f, err := os.CreateTemp(folder, ".*.tmp")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }()
	_, err = d.write(f, data)
	if err := errors.Join(err, f.Chmod(0o640), f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("writing %s: %w", d.path(name), err)
	}
	err = os.Link(f.Name(), d.path(name))
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s: %w", d.path(name), ErrExists)
	}
	for err == nil && name != "." {
		name = path.Dir(name)
		err = syncFolder(d.path(name))
	}
	return err
}

func syncFolder(name string) error {
	f, err := os.Open(filepath.Clean(name))
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Get implements Store.
func (d *Dir) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if _, err := d.State(ctx, name); err != nil {
		return nil, err
	}
	if length == 0 {
		return os.ReadFile(d.path(name))
	}
	f, err := os.Open(d.path(name))
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	data := make([]byte, length)
	if _, err := f.ReadAt(data, offset); err != nil {
		return nil, fmt.Errorf("reading %s: %w", f.Name(), err)
	}
	return data, nil
}

// Read implements Store.
func (d *Dir) Read(ctx context.Context, name string) ([]byte, Hold, error) {
	data, err := d.Get(ctx, name, 0, 0)
	return data, Hold{}, err
}

// State implements Store.
func (d *Dir) State(ctx context.Context, name string) (State, error) {
	_, err := os.Stat(d.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%s: %w", d.path(name), ErrMissing)
	}
	return Readable, errors.Join(err, ctx.Err())
}

// Thaw does nothing: files are never frozen.
func (d *Dir) Thaw(context.Context, string, int) error { return nil }

// Walk implements Store.
func (d *Dir) Walk(ctx context.Context, prefix string, visit func(string, int64)) error {
	if err := d.check(ctx); err != nil {
		return err
	}
	return fs.WalkDir(os.DirFS(d.root), path.Dir(prefix), func(name string, e fs.DirEntry, err error) error {
		if e != nil && e.IsDir() && name != path.Dir(prefix) && !strings.HasPrefix(name, prefix) {
			return fs.SkipDir // such as lost+found, which may be unreadable
		}
		if err == nil && !e.IsDir() && strings.HasPrefix(name, prefix) {
			var info fs.FileInfo
			if info, err = os.Stat(d.path(name)); err == nil {
				visit(name, info.Size())
			}
		}
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			return ctx.Err()
		}
		return err
	})
}

// Versions implements Store.
func (d *Dir) Versions(ctx context.Context, folder string) ([]Version, error) {
	return unversioned(ctx, d, folder)
}

// LockMode is empty: directories have no Object Lock.
func (d *Dir) LockMode() string { return "" }

// Retain returns ErrNoLock.
func (d *Dir) Retain(context.Context, string, string, time.Time) error { return ErrNoLock }

// SetLegalHold returns ErrNoLock.
func (d *Dir) SetLegalHold(context.Context, Version, bool) error { return ErrNoLock }

// Hold returns no hold: directories have no Object Lock.
func (d *Dir) Hold(context.Context, Version) (Hold, error) { return Hold{}, nil }

// Delete also removes the folders that become empty.
func (d *Dir) Delete(_ context.Context, v Version) error {
	err := os.Remove(d.path(v.Name))
	for folder := path.Dir(v.Name); folder != "."; folder = path.Dir(folder) {
		_ = os.Remove(d.path(folder)) // fails unless it is empty
	}
	return err
}
