package send

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/program/command/files"
)

const (
	// stallTime is how long a text that may be cut off must stay unchanged. The alert on unsent files waits longer.
	stallTime = 3 * time.Minute
	// uploadBlock is the least that clients write at once, so a smaller file has not stalled halfway.
	uploadBlock = 4 << 10
)

// stalls has the paths of the unsent files that have looked cut off, and their modification time then.
// Such a file keeps that place in the order of its folder when its upload goes on.
type stalls map[string]int64

// ready returns those of a folder's files that may be sent, and adds the stalled ones to next. A file waits
// if it has changed since the last scan, if its upload may have stalled, or behind such a file in its subfolder.
func (w *Watcher) ready(folder string, list []files.Version, now time.Time, next stalls) (ready []files.Version) {
	place := func(v files.Version) int64 { return cmp.Or(w.stalled[folder+"/"+v.Name], v.Modified) }
	slices.SortStableFunc(list, func(a, b files.Version) int { return cmp.Compare(place(a), place(b)) })

	blocked := map[string]bool{} // by subfolder
	for _, v := range list {
		path := folder + "/" + v.Name
		subfolder := filepath.Dir(v.Name)
		_, hasStalled := w.stalled[path]
		since := w.unsent.since[v]
		isSettled := since != 0
		mayStall := isSettled && !blocked[subfolder] && now.Sub(time.UnixMilli(since)) < stallTime

		switch {
		case mayStall && endsInsideALine(folder, v), hasStalled && (!isSettled || blocked[subfolder]):
			next[path] = place(v)
			blocked[subfolder] = true
		case isSettled && !blocked[subfolder]:
			ready = append(ready, v)
			blocked[subfolder] = place(v) != v.Modified // the files of one scan are sent by their present times
		}
	}
	return ready
}

// endsInsideALine reports whether a file is a text of no known format that lacks its last line end.
// The filter could not tell such a half from a whole file. If it cannot be read, sending it reports that.
func endsInsideALine(folder string, v files.Version) bool {
	if !v.Regular || v.Size <= uploadBlock {
		return false
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return false
	}
	defer func() { _ = root.Close() }()

	file, err := root.OpenFile(v.Name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // it may have become a pipe since the scan
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()

	end := make([]byte, 2) // a line end of UTF-16 has a zero byte
	if _, err := file.ReadAt(end, v.Size-int64(len(end))); err != nil {
		return false
	}
	if last := bytes.TrimRight(end, "\x00"); len(last) > 0 && bytes.ContainsAny(last[len(last)-1:], "\n\r\x1A") {
		return false
	}

	start := make([]byte, uploadBlock)
	_, err = file.ReadAt(start, 0)
	return err == nil && isUnknownText(start)
}

func isUnknownText(start []byte) bool {
	isUTF16 := bytes.HasPrefix(start, []byte("\xFF\xFE")) || bytes.HasPrefix(start, []byte("\xFE\xFF"))
	isText := isUTF16 || bytes.IndexByte(start, 0) < 0
	return isText && msgkey.Sniff(start) == msgkey.Unknown && !container.IsPDF(start) && !doctype.IsNACHA(start)
}
