package split

import (
	"archive/zip"
	"bytes"
	"hash/crc32"
	"strconv"
	"strings"
)

// NamedFile is a file of a package that is no document.
type NamedFile struct {
	Folder  string // ends in a slash, or is empty; only a part of its own names it
	Name    string // has no folder, and is never empty
	Content []byte
}

// Attach lets a file travel with a part of Join, which becomes a ZIP.
func (b *Batch) Attach(i int, file NamedFile) {
	if b.attached == nil {
		b.attached = map[int][]NamedFile{}
	}
	b.attached[i] = append(b.attached[i], file)
}

// Attached returns the files that travel with a part. They are read-only.
func (b *Batch) Attached(i int) []NamedFile { return b.attached[i] }

// HasAttached reports whether a file travels with any part.
func (b *Batch) HasAttached() bool { return len(b.attached) > 0 }

// AddBeside makes a file a part of its own, after all others.
func (b *Batch) AddBeside(file NamedFile) {
	p := wholePart(file.Content)
	p.source.beside = file.Folder + file.Name
	b.parts = append(b.parts, p)
}

// Beside returns the folder and name of a part from AddBeside, and "" for any other.
func (b *Batch) Beside(i int) string {
	if source := b.parts[i].source; source != nil {
		return source.beside
	}
	return ""
}

// moveAttached follows KeepWhole. moved gives each old part its new place, or -1 if it is now inside a
// whole interchange. That will be held, so its files become parts of their own.
func (b *Batch) moveAttached(moved []int) {
	before := b.attached
	b.attached = nil
	for from, to := range moved {
		for _, file := range before[from] {
			if to < 0 {
				b.AddBeside(file)
			} else {
				b.Attach(to, file)
			}
		}
	}
}

// zipOf stores files without compression or times, so that equal files always give the same bytes.
func zipOf(files []NamedFile) []byte {
	const (
		utf8Name    = 0x800
		zipVersion  = 20
		firstOf1980 = 1<<5 | 1
	)

	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	taken := map[string]bool{}
	for i, file := range files {
		name := strings.ToValidUTF8(file.Name, "_")
		if taken[strings.ToLower(name)] {
			name = strconv.Itoa(i) + "/" + name
		}
		taken[strings.ToLower(name)] = true

		// With the sizes before the content, a consumer can read the ZIP as a stream.
		size := uint64(len(file.Content))
		w, _ := archive.CreateRaw(&zip.FileHeader{ // memory gives no errors, and names are short
			Name: name, Flags: utf8Name, CreatorVersion: zipVersion, ReaderVersion: zipVersion,
			CRC32: crc32.ChecksumIEEE(file.Content), CompressedSize64: size, UncompressedSize64: size,
			ModifiedDate: firstOf1980, //nolint:staticcheck // CreateRaw ignores Modified
		})
		_, _ = w.Write(file.Content)
	}
	_ = archive.Close()
	return out.Bytes()
}
