package container

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"strconv"

	"dedupledger/internal/core/msgkey"
)

// The layout of a tar header.
const (
	tarBlock       = 512
	tarChecksum    = 148
	tarChecksumEnd = 156
	tarMagic       = 257
)

// Entries of GNU tar that package tar has no names for.
const (
	tarVolumeLabel = 'V'
	tarFolderList  = 'D' // of an incremental archive
)

// isTar also recognizes the oldest format and a volume label, which have a checksum but no magic.
func isTar(value []byte) bool {
	if magic := value[min(len(value), tarMagic):]; hasPrefix(magic, "ustar\x00") || hasPrefix(magic, "ustar  \x00") {
		return true
	}
	if len(value) < tarBlock || value[tarBlock-1] != 0 {
		return false
	}

	var sum int64
	for i, c := range value[:tarBlock] {
		if i >= tarChecksum && i < tarChecksumEnd {
			c = ' '
		}
		sum += int64(c)
	}
	written, err := strconv.ParseInt(string(bytes.Trim(value[tarChecksum:tarChecksumEnd], " \x00")), 8, 64)
	return err == nil && written == sum
}

// openTar unpacks all members before it reads any, as openZIP does.
func (w *walker) openTar(value []byte, depth int) msgkey.Code {
	w.opened(TAR, len(value), 0)
	if w.scanLeft < 0 {
		return msgkey.ContainerTooComplex
	}

	var files archiveFiles
	in := bytes.NewReader(value)
	archive := tar.NewReader(in)
	for {
		read := len(value) - in.Len()
		entry, err := archive.Next()
		if errors.Is(err, io.EOF) && endsTar(value, read) {
			return w.visitMembers(&files, depth)
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) { // no name is used as a path
			return msgkey.TarBroken
		}

		if w.filesLeft <= 0 {
			return msgkey.ContainerTooManyFiles
		}
		w.filesLeft--

		content, code := w.budget.untar(entry, archive)
		switch {
		case entry.Typeflag == tar.TypeLink && w.followsLinks():
			code = w.addHardLink(&files, entry.Name, entry.Linkname)
		case entry.Typeflag == tar.TypeSymlink && w.followsLinks():
			files.addSymlink(entry.Name, entry.Linkname)
		default:
			files.add(archived{name: entry.Name, content: content})
		}
		if code != "" {
			return code
		}
	}
}

// endsTar reports whether only the end mark follows a member. The library also accepts an archive
// that is cut off between two members, and ignores a second archive after the first.
func endsTar(value []byte, memberEnd int) bool {
	mark := (memberEnd + tarBlock - 1) / tarBlock * tarBlock
	return len(value) >= mark+tarBlock && isPadding(value[mark:])
}

// untar reads an entry to its end. It returns no content for a link, a folder or a device.
func (b *budget) untar(entry *tar.Header, archive *tar.Reader) ([]byte, msgkey.Code) {
	switch entry.Typeflag {
	case tar.TypeLink, tar.TypeSymlink, tar.TypeDir, tar.TypeChar, tar.TypeBlock, tar.TypeFifo, tar.TypeXGlobalHeader:
		return nil, ""
	case tar.TypeReg, tar.TypeCont, tar.TypeGNUSparse, tarVolumeLabel, tarFolderList:
	default: // such as the rest of a file from another volume
		return nil, msgkey.PayloadArchive
	}

	if entry.Size > int64(b.unpacked) { // it includes the holes of a sparse file
		return nil, msgkey.ContainerTooLarge
	}
	b.unpacked -= int(entry.Size)
	content := make([]byte, entry.Size)
	if _, err := io.ReadFull(archive, content); err != nil {
		return nil, msgkey.TarBroken
	}

	if entry.Typeflag == tarFolderList {
		return nil, ""
	}
	return content, ""
}
