package container

import (
	"bytes"
	"compress/zlib"
	"encoding/asn1"
	"io"

	"dedupledger/internal/core/msgkey"
)

// zlibAlgorithm is the only one that RFC 3274 defines.
var zlibAlgorithm = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 16, 3, 8}

// compressedData is a CMS file of that type (RFC 3274), as AS2 sends it.
type compressedData struct {
	Type asn1.ObjectIdentifier
	Data struct {
		Version   int
		Algorithm struct{ ID asn1.ObjectIdentifier }
		Content   struct {
			Type   asn1.ObjectIdentifier
			Octets asn1.RawValue `asn1:"tag:0"`
		}
	} `asn1:"explicit,tag:0"`
}

func openCompressed(value []byte, b *budget) Opened {
	if code := b.charge(len(value)); code != "" {
		return refused(code)
	}
	der, _, code := definite(value)
	if code != "" {
		return refused(code)
	}

	var file compressedData
	if _, err := asn1.Unmarshal(der, &file); err != nil {
		return refused(msgkey.P7MBroken)
	}
	if !file.Data.Algorithm.ID.Equal(zlibAlgorithm) {
		return Opened{Code: msgkey.P7MCompressed}
	}

	packed := bytes.NewReader(joinOctets(file.Data.Content.Octets.Bytes))
	z, err := zlib.NewReader(packed)
	if err != nil {
		return refused(msgkey.P7MBroken)
	}

	// zlib declares no size, and ReadAll needs half the memory of a growing buffer.
	content, err := io.ReadAll(io.LimitReader(z, int64(b.unpacked)+1))
	b.unpacked -= len(content)
	if b.unpacked < 0 {
		return refused(msgkey.ContainerTooLarge)
	}
	if err != nil || packed.Len() > 0 {
		return refused(msgkey.P7MBroken)
	}
	return Opened{Content: content, onlyPacked: true}
}

// joinOctets overwrites an OCTET STRING with its content, which streaming senders write in chunks.
func joinOctets(der []byte) []byte {
	joined := der[:0]
	for len(der) > 0 {
		length, rest, ok := berHeader(der)
		if !ok {
			return nil
		}
		if der[0]&berConstructed == 0 {
			joined = append(joined, rest[:length]...)
			rest = rest[length:]
		}
		der = rest
	}
	return joined
}
