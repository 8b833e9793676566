package files

import (
	"bytes"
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
)

// Transfers holds the transfer ID of each file of a batch, by the file's name. The ID is random.
// It tells a file that is sent again from a new file with the same name and content.
type Transfers map[string]string

// manifest is what the spool stores about a batch: in Done/.claim while the batch is claimed, and
// in Done/.grace once it has been sent.
type manifest struct {
	sent      map[Version]bool // the versions that Kafka has
	transfers Transfers
}

func (s *Spool) claimPath() string { return s.Done + "/.claim" }

func (s *Spool) gracePath(batch string) string { return s.Done + "/.grace/" + batch }

func (s *Spool) sent(batch string) string {
	return s.Done + "/sent/" + strings.Replace(batch, "T", "/", 1)
}

// Claim moves files to Sending, which must be empty. A file from In gets a new transfer ID, and one
// from a folder that Grown has returned keeps its own. The IDs are stored before a file is moved.
func (s *Spool) Claim(folder string, list []Version) error {
	transfers := Transfers{}
	if dayAndTime, wasSent := strings.CutPrefix(folder, s.sent("")); wasSent {
		earlier, err := readManifest(s.gracePath(strings.Replace(dayAndTime, "/", "T", 1)))
		if err != nil {
			return err
		}
		transfers = earlier.transfers
	}

	transfers.complete(list)
	if err := s.writeManifest(s.claimPath(), manifest{transfers: transfers}); err != nil {
		return err
	}
	return Move(folder, s.Sending(), list)
}

// TransfersOf returns the stored IDs of the files in Sending. A file that an older release has
// claimed gets one now.
func (s *Spool) TransfersOf(claimed []Version) (Transfers, error) {
	m, err := readManifest(s.claimPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if !m.transfers.complete(claimed) {
		return m.transfers, nil
	}
	return m.transfers, s.writeManifest(s.claimPath(), m)
}

// complete gives an ID to each file that has none, and reports whether there was such a file.
func (t Transfers) complete(list []Version) (added bool) {
	for _, v := range list {
		if t[v.Name] == "" {
			t[v.Name] = rand.Text()
			added = true
		}
	}
	return added
}

// Finish notes the versions that Kafka has, and then moves all claimed files with one rename.
func (s *Spool) Finish(sent map[Version]bool, transfers Transfers) error {
	batch := time.Now().UTC().Format(batchTime)
	if err := os.MkdirAll(filepath.Dir(s.sent(batch)), 0o750); err != nil {
		return err
	}
	if err := s.writeManifest(s.gracePath(batch), manifest{sent, transfers}); err != nil {
		return err
	}
	if err := os.Rename(s.Sending(), s.sent(batch)); err != nil {
		return err
	}
	return os.Remove(s.claimPath())
}

// Grown returns, by folder, the sent files that have changed. A batch is forgotten only by a check
// after its grace period, so a stopped watcher misses nothing.
func (s *Spool) Grown() (grown map[string][]Version, checked int) {
	grown = map[string][]Version{}
	expired := time.Now().Add(-s.Grace).UTC().Format(batchTime)
	batches, err := s.Scan(s.Done + "/.grace")
	s.Warn(err)

	for _, batch := range batches {
		m, err := readManifest(s.gracePath(batch.Name))
		if err != nil {
			s.Warn(err)
			continue
		}
		found, err := s.Scan(s.sent(batch.Name))
		s.Warn(err)
		checked += len(found) + 20 // a batch costs as much as that many files

		if changed := m.changed(found); len(changed) > 0 {
			grown[s.sent(batch.Name)] = changed
		} else if err == nil && batch.Name < expired {
			s.Warn(os.Remove(s.gracePath(batch.Name)))
		}
	}
	return grown, checked
}

// changed returns the files that were sent in another version. A file under a new name, such as
// invoice.edi.gz, is the operator's and no upload.
func (m manifest) changed(found []Version) []Version {
	if m.sent == nil { // the manifest is damaged, so any file may have grown
		return found
	}
	names := map[string]bool{}
	for v := range m.sent {
		names[v.Name] = true
	}
	return slices.DeleteFunc(found, func(v Version) bool { return m.sent[v] || !names[v.Name] })
}

// readManifest returns as much as it can decode. Release 0.7.0 wrote no transfer IDs.
func readManifest(path string) (manifest, error) {
	m := manifest{transfers: Transfers{}}
	data, err := os.ReadFile(path)
	if err != nil {
		return m, err
	}

	decoder := gob.NewDecoder(bytes.NewReader(data))
	_ = decoder.Decode(&m.sent)
	_ = decoder.Decode(&m.transfers)
	return m, nil
}

// writeManifest replaces a manifest so that it survives a power failure. A file that had lost its
// transfer ID could be delivered twice.
func (s *Spool) writeManifest(path string, m manifest) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	draft, err := os.OpenFile(s.Done+"/.draft", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}

	encoder := gob.NewEncoder(draft)
	err = errors.Join(encoder.Encode(m.sent), encoder.Encode(m.transfers), draft.Sync(), draft.Close())
	if err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	if err := os.Rename(draft.Name(), path); err != nil {
		return err
	}

	folder, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	_ = folder.Sync() // some network filesystems cannot sync a folder
	return folder.Close()
}
