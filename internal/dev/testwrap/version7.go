package testwrap

import (
	"archive/tar"
	"bytes"
	"compress/zlib"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Tar has GNU's format if n is odd, and otherwise that of POSIX.
func Tar(n int, files ...string) string {
	var out strings.Builder
	w := tar.NewWriter(&out)
	format := [...]tar.Format{tar.FormatPAX, tar.FormatGNU}[n%2]
	for i, file := range files {
		_ = w.WriteHeader(&tar.Header{Name: fmt.Sprintf("%d-%d.dat", n, i), Size: int64(len(file)), ModTime: timeOf(n), Format: format})
		_, _ = io.WriteString(w, file)
	}
	_ = w.Close()
	return out.String()
}

// Compressed is the body of a compressed AS2 message, in chunks and with indefinite lengths.
func Compressed(n int, file string) string {
	const (
		smime          = "\x06\x0b\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10"
		compressedData = smime + "\x01\x09"
		zlibCompress   = smime + "\x03\x08"
		data           = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x01"
		version        = "\x02\x01\x00"
	)
	var packed bytes.Buffer
	w, _ := zlib.NewWriterLevel(&packed, zlib.BestSpeed)
	fmt.Fprintf(w, "Content-Type: application/octet-stream\r\nContent-Disposition: attachment; filename=%d\r\n\r\n%s", n, file)
	_ = w.Close()

	var chunks []byte
	for chunk := range slices.Chunk(packed.Bytes(), 100) {
		chunks = fmt.Appendf(chunks, "\x04%c%s", len(chunk), chunk)
	}
	in := func(tag, content string) string { return tag + "\x80" + content + "\x00\x00" }
	content := in("\x30", data+in("\xA0", in("\x24", string(chunks))))
	return in("\x30", compressedData+in("\xA0", in("\x30", version+in("\x30", zlibCompress)+content)))
}

// AppHdr puts a business application header before each ISO 20022 message.
func AppHdr(n int, messages ...string) string {
	const header = `<AppHdr xmlns="urn:iso:std:iso:20022:tech:xsd:head.001.001.02"><BizMsgIdr>%d</BizMsgIdr></AppHdr>`
	text := []byte("<BizMsg>")
	for _, message := range messages {
		text = fmt.Appendf(text, header+"%s", n, message)
	}
	return string(text) + "</BizMsg>"
}

// PDFWith embeds XML under a name that no standard uses.
func PDFWith(n int, xml string) string {
	return strings.Replace(FacturX(n, xml), "factur-x.xml", "attached.xml", 1) // of equal length
}
