package files

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

// LeftOut are the files and subfolders of the watched folder that are not sent.
type LeftOut struct {
	Temporary []Version // or hidden
	Excluded  []Version // by Include or Exclude
}

// Scan lists a folder's files, oldest first, and follows no link. It goes on after an error.
// A folder that does not exist is empty.
func (s *Spool) Scan(folder string) ([]Version, error) {
	return s.scan(folder, func(string, fs.DirEntry) bool { return false })
}

// ScanIn is Scan for the watched folder, which must exist. It also returns what it has left out.
func (s *Spool) ScanIn() (found []Version, left LeftOut, err error) {
	found, err = s.scan(s.In, func(name string, e fs.DirEntry) bool {
		switch {
		case s.excludedByFlag(name, e):
			// There may be very many, such as a gateway's receipts, so their sizes are not read.
			left.Excluded = append(left.Excluded, Version{Name: name})
		case hidden(e.Name()) || temporary(name):
			// An empty file, such as .keep, holds no document.
			if info, err := e.Info(); err == nil && (info.Size() > 0 || e.IsDir()) {
				left.Temporary = append(left.Temporary, versionOf(name, info))
			}
		default:
			return false
		}
		return true
	})
	return found, left, err
}

func (s *Spool) scan(folder string, exclude func(name string, e fs.DirEntry) bool) (found []Version, failed error) {
	_ = filepath.WalkDir(folder+"/", func(path string, e fs.DirEntry, err error) error {
		name := path[len(folder)+1:]
		if name != "" && exclude(name, e) {
			if e.IsDir() {
				return fs.SkipDir
			}
			return nil
		}

		var info fs.FileInfo
		if err == nil && !e.IsDir() {
			info, err = e.Info()
		}
		if info != nil {
			found = append(found, versionOf(name, info))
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

func versionOf(name string, info fs.FileInfo) Version {
	return Version{name, info.Size(), info.ModTime().UnixNano(), info.Mode().IsRegular()}
}

func temporary(name string) bool {
	return slices.Contains([]string{".tmp", ".temp", ".part", ".partial", ".filepart"}, strings.ToLower(filepath.Ext(name)))
}

func (s *Spool) excludedByFlag(name string, e fs.DirEntry) bool {
	name = strings.ToLower(name)
	matches := func(glob string) bool {
		whole, _ := filepath.Match(strings.ToLower(glob), name)
		base, _ := filepath.Match(strings.ToLower(glob), filepath.Base(name))
		return whole || base
	}
	if slices.ContainsFunc(s.Exclude, matches) {
		return true
	}
	return !e.IsDir() && len(s.Include) > 0 && !slices.ContainsFunc(s.Include, matches)
}
