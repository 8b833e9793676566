package cutoff

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/asn1"
	"errors"
	"io"
)

// This file has the wrappers that the filter knows, but leaves closed if they are encrypted or past a limit.

// maxGunzipped is far beyond the filter's limit, because only such files come here.
const maxGunzipped = 512 << 20

func isCutGzip(file []byte) bool {
	stream, err := gzip.NewReader(bytes.NewReader(file))
	if err != nil {
		return true
	}
	_, err = io.CopyN(io.Discard, stream, maxGunzipped)
	return errors.Is(err, io.ErrUnexpectedEOF)
}

// isCutZIP looks for the end record, after which only a comment may follow.
func isCutZIP(file []byte) bool {
	const record, longestComment = 22, 1 << 16
	end := file[max(0, len(file)-record-longestComment):]
	at := bytes.LastIndex(end, []byte("PK\x05\x06"))
	return at < 0 || len(end)-at < record
}

func isTar(file []byte) bool {
	const magicAt = 257
	magic := file[min(len(file), magicAt):]
	return bytes.HasPrefix(magic, []byte("ustar\x00")) || bytes.HasPrefix(magic, []byte("ustar  \x00"))
}

// isCutTar also requires the end mark, because the library accepts a cut between two members.
func isCutTar(file []byte) bool {
	const block = 512
	archive := tar.NewReader(bytes.NewReader(file))
	for {
		if _, err := archive.Next(); err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return !errors.Is(err, io.EOF) || !bytes.HasSuffix(file, make([]byte, block))
		}
	}
}

// isCMS looks for the identifier of PKCS behind the first length.
func isCMS(file []byte) bool {
	const sequence, look = 0x30, 16
	start := file[:min(len(file), look)]
	return bytes.Contains(start, []byte("\x2a\x86\x48\x86\xf7\x0d\x01")) && start[0] == sequence
}

func isCutCMS(file []byte) bool {
	const indefinite = 0x80
	if file[1] == indefinite { // each of the open elements ends with two zeros
		return !bytes.HasSuffix(bytes.TrimRight(file, "\r\n"), make([]byte, 4))
	}
	_, err := asn1.Unmarshal(file, &asn1.RawValue{})
	_, isShort := errors.AsType[asn1.SyntaxError](err) // a length in BER's longer form is a StructuralError
	return isShort
}
