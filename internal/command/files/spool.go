package files

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/gob"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

// batchTime names a batch's list in Done/.grace. With a slash for the T, it names its folder.
const batchTime = "2006-01-02T150405.000000000"

// Sending is the folder of the claimed files.
func (s *Spool) Sending() string { return s.Done + "/sending" }

func (s *Spool) sent(batch string) string {
	return s.Done + "/sent/" + strings.Replace(batch, "T", "/", 1)
}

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
	if lock, err = os.Create(s.Done + "/.lock"); err == nil && errors.Is(unix.Flock(descriptor(lock), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK) {
		return nil, errors.Join(errors.New("another watcher uses this --done folder"), lock.Close())
	}
	return lock, err
}

func resolve(folder *string) (err error) {
	whole, _ := filepath.Abs(*folder)
	*folder, err = filepath.EvalSymlinks(whole + "/.") // fails for a file
	return err
}

func descriptor(f *os.File) int { return int(f.Fd()) }

// Scan lists a folder's files, oldest first, and follows no link. It goes on after an error.
func (s *Spool) Scan(folder string) (found []Version, failed error) {
	_ = filepath.WalkDir(folder+"/", func(path string, e fs.DirEntry, err error) error {
		var info fs.FileInfo
		name := path[len(folder)+1:]
		ignored := folder == s.In && name != "" && s.ignores(name, e)
		if ignored && e.IsDir() {
			return fs.SkipDir
		} else if !ignored && err == nil && !e.IsDir() {
			info, err = e.Info()
		}
		if info != nil {
			found = append(found, Version{name, info.Size(), info.ModTime().UnixNano(), info.Mode().IsRegular()})
		} else if path == s.In+"/" || !errors.Is(err, fs.ErrNotExist) {
			failed = cmp.Or(failed, err)
		}
		return nil
	})
	slices.SortFunc(found, func(a, b Version) int {
		if a.Modified == b.Modified {
			return compareNames(a.Name, b.Name)
		}
		return cmp.Compare(a.Modified, b.Modified)
	})
	return found, failed
}

func (s *Spool) ignores(name string, e fs.DirEntry) bool {
	name = strings.ToLower(name)
	matches := func(glob string) bool {
		whole, _ := filepath.Match(strings.ToLower(glob), name)
		base, _ := filepath.Match(strings.ToLower(glob), filepath.Base(name))
		return whole || base
	}
	temporary := slices.Contains([]string{".tmp", ".temp", ".part", ".partial", ".filepart"}, filepath.Ext(name))
	return temporary || hidden(e.Name()) || slices.ContainsFunc(s.Exclude, matches) ||
		!e.IsDir() && len(s.Include) > 0 && !slices.ContainsFunc(s.Include, matches)
}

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

// Finish notes the versions that Kafka has, and then moves all claimed files with one rename.
func (s *Spool) Finish(sent map[Version]bool) error {
	var list bytes.Buffer
	batch := time.Now().UTC().Format(batchTime)
	if err := cmp.Or(gob.NewEncoder(&list).Encode(sent), os.MkdirAll(filepath.Dir(s.sent(batch)), 0o750),
		os.MkdirAll(s.Done+"/.grace", 0o750), os.WriteFile(s.Done+"/.grace/"+batch, list.Bytes(), 0o600)); err != nil {
		return err
	}
	return os.Rename(s.Sending(), s.sent(batch))
}

// Grown returns, by folder, the sent files that have changed. A batch is forgotten only by a check
// after its grace period, so a stopped watcher misses nothing.
func (s *Spool) Grown() (grown map[string][]Version, checked int) {
	grown = map[string][]Version{}
	expired := time.Now().Add(-s.Grace).UTC().Format(batchTime)
	batches, err := s.Scan(s.Done + "/.grace")
	s.Warn(err)
	for _, batch := range batches {
		var sent map[Version]bool
		list, unread := os.ReadFile(s.Done + "/.grace/" + batch.Name)
		_ = gob.NewDecoder(bytes.NewReader(list)).Decode(&sent) // if a power failure has emptied it, the batch is sent again
		found, err := s.Scan(s.sent(batch.Name))
		checked += len(found) + 20 // a batch costs as much as that many files
		if found = slices.DeleteFunc(found, func(v Version) bool { return sent[v] }); len(found) > 0 && unread == nil {
			grown[s.sent(batch.Name)] = found
		} else if err = cmp.Or(unread, err); err == nil && batch.Name < expired {
			err = os.Remove(s.Done + "/.grace/" + batch.Name)
		}
		s.Warn(err)
	}
	return grown, checked
}
