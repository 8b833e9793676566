package files

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// Spool moves files from the folder In through Done/sending to Done/sent or Done/failed. A file's
// place is its state, so a crash can only repeat a send.
type Spool struct {
	In, Done         string
	Include, Exclude []string
	Grace            time.Duration
	Warn             func(error) // gets the problems that stop no other file
}

// Version is a file as one scan saw it. Name is relative to the scanned folder.
type Version struct {
	Name           string
	Size, Modified int64
	Regular        bool
}

// batchTime names a batch's manifest in Done/.grace. With a slash for the T, it names its folder.
const batchTime = "2006-01-02T150405.000000000"

// Sending is the folder of the claimed files.
func (s *Spool) Sending() string { return s.Done + "/sending" }

// Lock checks the folders, and keeps other watchers out of Done until the file is closed.
func (s *Spool) Lock() (lock *os.File, err error) {
	if err := cmp.Or(resolve(&s.In), os.MkdirAll(s.Done+"/.grace", 0o750), resolve(&s.Done)); err != nil {
		return nil, err
	}
	// Linux compares the mounts before it looks for the file. Device numbers would miss a bind mount.
	apart := errors.Is(unix.Rename(s.In+"/"+rand.Text(), s.Done+"/"+rand.Text()), unix.EXDEV)
	if apart || contains(s.In, s.Done) || contains(s.Done, s.In) {
		return nil, errors.New("--done must be on the watched folder's filesystem and mount, and neither may contain the other")
	}

	lock, err = os.Create(s.Done + "/.lock")
	if err != nil {
		return nil, err
	}
	if err := lockError(unix.Flock(descriptor(lock), unix.LOCK_EX|unix.LOCK_NB)); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}

// lockError explains a failed flock. Without the lock, one watcher could move the files that
// another has just claimed to sent, and nobody would send them.
func lockError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, unix.EWOULDBLOCK):
		return errors.New("another watcher uses this --done folder")
	default:
		return fmt.Errorf("the --done folder cannot be locked against a second watcher: %w; "+
			"on NFS, start the lock service, or mount with local_lock=flock if only this host runs watchers", err)
	}
}

func resolve(folder *string) (err error) {
	whole, _ := filepath.Abs(*folder)
	*folder, err = filepath.EvalSymlinks(whole + "/.") // fails for a file
	return err
}

func descriptor(f *os.File) int { return int(f.Fd()) }

// Move renames files into a folder that has none, so nothing is overwritten.
func Move(from, to string, list []Version) (failed error) {
	parents := map[string]*os.File{}
	for _, v := range list {
		var err error
		dir, base := filepath.Split(v.Name)
		if parents[dir] == nil {
			parents[dir], err = os.OpenInRoot(from, dir+".") // it may have become a link since the scan
			defer func() { _ = parents[dir].Close() }()
			err = cmp.Or(err, os.MkdirAll(to+"/"+dir, 0o750))
		}
		if err = cmp.Or(err, unix.Renameat(descriptor(parents[dir]), base, unix.AT_FDCWD, to+"/"+v.Name)); err != nil {
			failed = cmp.Or(failed, fmt.Errorf("moving %s/%s to %s: %w", from, v.Name, to, err))
		}
	}
	return failed
}

// SetAside moves a claimed file into a new folder, and writes the cause beside that.
func (s *Spool) SetAside(name, cause string) error {
	folder := s.Done + "/failed/" + time.Now().UTC().Format(batchTime)
	s.Warn(fmt.Errorf("%s cannot be sent (%s), and goes to %s", name, cause, folder))
	note := Skipped{File: name, Cause: cause}.String() + "\n"
	return cmp.Or(Move(s.Sending(), folder, []Version{{Name: name}}), os.WriteFile(folder+".txt", []byte(note), 0o600))
}
