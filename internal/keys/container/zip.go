package container

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"errors"
	"io/fs"
	"slices"

	"dedupledger/internal/core/msgkey"
)

// Signatures of a ZIP's records.
const (
	zipMember    = "PK\x03\x04"
	zipEntry     = "PK\x01\x02" // of the central directory
	zipEnd       = "PK\x05\x06"
	zip64Locator = "PK\x06\x07"
)

const zipEncrypted = 1 // a bit of a member's flags

// IsZIP reports whether a value starts like a ZIP.
func IsZIP(value []byte) bool { return hasPrefix(value, zipMember) || hasPrefix(value, zipEnd) }

// A program that was ready to write several volumes starts with one of these, also if it needed only one.
const (
	zipOneVolume = "PK00"
	zipVolumes   = "PK\x07\x08"
)

// isMarkedZIP is false for the first of several volumes, which has no directory.
func isMarkedZIP(value []byte) bool {
	return hasPrefix(value, zipOneVolume+zipMember) || hasPrefix(value, zipVolumes+zipMember) && isOneZIP(fromOffsetZero(value))
}

// fromOffsetZero drops the marker of a ZIP whose offsets do not count it.
func fromOffsetZero(marked []byte) []byte {
	if isOneZIP(marked) {
		return marked
	}
	return marked[len(zipOneVolume):]
}

// openZIP unpacks all members before it reads any, so a ZIP past a limit costs little.
func (w *walker) openZIP(value []byte, depth int) msgkey.Code {
	// The library would allocate every entry first, whatever number the ZIP declares.
	if bytes.Count(value, []byte(zipEntry)) > w.filesLeft {
		return msgkey.ContainerTooManyFiles
	}

	archive, err := zip.NewReader(bytes.NewReader(value), int64(len(value)))
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // no name is used as a path
		return msgkey.ZipBroken
	}
	if isOfficeFile(archive) {
		return notThisWrapper
	}

	w.opened(ZIP, 0, len(archive.File))
	if !isOneZIP(value) {
		return msgkey.ZipBroken
	}

	var files archiveFiles
	for _, file := range archive.File {
		isEmpty := file.UncompressedSize64 == 0 && file.CRC32 == 0 // as a folder is
		if isEmpty || w.isSystemFile(file.Name) {
			continue
		}

		content, code := w.budget.unzip(file)
		if code != "" {
			return code
		}
		if file.Mode()&fs.ModeSymlink != 0 && w.followsLinks() {
			files.addSymlink(file.Name, string(content))
		} else {
			files.add(archived{name: file.Name, content: content})
		}
	}
	return w.visitMembers(&files, depth)
}

// isOfficeFile recognizes Office Open XML and OpenDocument.
func isOfficeFile(archive *zip.Reader) bool {
	has := func(name string) bool {
		return slices.ContainsFunc(archive.File, func(f *zip.File) bool { return f.Name == name })
	}
	return has("[Content_Types].xml") || has("mimetype") && has("content.xml")
}

// isOneZIP reports whether the directory lies where the end record says. If two files were joined it
// does not, and the library would list the members of only one.
func isOneZIP(value []byte) bool {
	const endLength, locatorLength, end64Length = 22, 20, 56
	at := bytes.LastIndex(value, []byte(zipEnd))
	if at < 0 || len(value)-at < endLength || bytes.Contains(value[at:], []byte(zipMember)) {
		return false
	}

	if locator := value[max(at-locatorLength, 0):]; hasPrefix(locator, zip64Locator) {
		return binary.LittleEndian.Uint64(locator[8:])+end64Length+locatorLength == uint64(at)
	}
	size := binary.LittleEndian.Uint32(value[at+12:])
	start := binary.LittleEndian.Uint32(value[at+16:])
	return int64(start)+int64(size) == int64(at)
}

func (b *budget) unzip(f *zip.File) ([]byte, msgkey.Code) {
	if f.Flags&zipEncrypted != 0 {
		return nil, msgkey.ZipEncrypted
	}

	size := int(min(f.UncompressedSize64, maxUnpacked+1))
	if size > b.unpacked {
		return nil, msgkey.ContainerTooLarge
	}
	if f.Method != zip.Store {
		if code := b.charge(int(min(f.CompressedSize64, 1<<30))); code != "" { // members may overlap
			return nil, code
		}
	}

	r, err := f.Open()
	if errors.Is(err, zip.ErrAlgorithm) {
		return nil, msgkey.PayloadArchive
	} else if err != nil {
		return nil, msgkey.ZipBroken
	}

	// The library fails at a wrong checksum, and as soon as a member exceeds its declared size.
	b.unpacked -= size
	content := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	_, err = content.ReadFrom(r)
	if errors.Join(err, r.Close()) != nil {
		return nil, msgkey.ZipBroken
	}
	return content.Bytes(), ""
}
