package cli

import (
	"encoding/hex"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
)

// keyResult is what `dedup key` prints of a file. The hash is that of --hash.
type keyResult struct {
	*client.KeyReport

	HashMode        string `json:"hashMode,omitempty"`
	CanonicalSHA256 string `json:"canonicalSha256,omitempty"`
}

// withHash adds the hash of a mode, if one is named, to each report.
func withHash(extract func([]byte) *client.KeyReport, name string, header headerFunc) (func([]byte) keyResult, error) {
	if name == "" {
		return func(value []byte) keyResult { return keyResult{KeyReport: extract(value)} }, nil
	}
	mode, err := msgkey.NewMode(name)
	if err != nil {
		return nil, err
	}
	mode = mode.For(msgkey.CurrentVersion())
	return func(value []byte) keyResult {
		m := &msgkey.Message{Value: value, Header: header}
		if name == msgkey.HashBody { // other modes hash the package
			m = container.OnlyDocument(m)
		}
		container.Unpack(m)
		if sum, ok := mode.Canonical(m); ok {
			return keyResult{extract(value), mode.String(), hex.EncodeToString(sum[:])}
		}
		return keyResult{KeyReport: extract(value), HashMode: msgkey.HashRaw}
	}, nil
}
