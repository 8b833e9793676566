package archive

import (
	"github.com/klauspost/compress/zstd"
	parquetzstd "github.com/parquet-go/parquet-go/compress/zstd"
)

// compressor is parquet-go's zstd codec with a small window. The default one takes megabytes
// in each concurrent upload, although a page has only kilobytes.
type compressor struct {
	parquetzstd.Codec
	encoder *zstd.Encoder
}

func newCompressor() (*compressor, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithWindowSize(128<<10), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithLowerEncoderMem(true),
		zstd.WithEncoderConcurrency(transfers/2), zstd.WithZeroFrames(true), zstd.WithEncoderCRC(false)) // pages have their own checksum
	return &compressor{encoder: encoder}, err
}

func (c *compressor) Encode(dst, src []byte) ([]byte, error) {
	return c.encoder.EncodeAll(src, dst[:0]), nil
}
