package container

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"

	"dedupledger/internal/core/msgkey"
)

const (
	gzipStart    = "\x1f\x8b\x08"
	deflateRatio = 1032 // the highest that the format allows
)

// openGzip joins all members, as gunzip does, and ignores padding after the last.
func openGzip(value []byte, b *budget) Opened {
	if code := b.charge(len(value)); code != "" {
		return refused(code)
	}
	content := bytes.NewBuffer(make([]byte, 0, declaredSize(value, b.unpacked)+bytes.MinRead))
	var z gzip.Reader
	end := len(bytes.TrimRight(value, blanks))
	for in := bytes.NewReader(value); len(value)-in.Len() < end; {
		if z.Reset(in) != nil {
			return refused(msgkey.GzipBroken)
		}
		z.Multistream(false)
		if code := b.unpack(content, &z, msgkey.GzipBroken); code != "" {
			return refused(code)
		}
	}
	return Opened{Content: content.Bytes(), onlyPacked: true}
}

// declaredSize is the size in the trailer, as far as it can be true.
func declaredSize(value []byte, limit int) int {
	if len(value) < 4 {
		return 0
	}
	size := int64(binary.LittleEndian.Uint32(value[len(value)-4:]))
	return int(min(size, int64(len(value))*deflateRatio, int64(limit)+1))
}
