package msgkey

import "encoding/hex"

// fromContent extracts content:sha256:{hash of the value}. It is never a default,
// because two distinct messages may have equal bytes.
func fromContent(m *Message, p payload, _ *settings) (Found, Code, bool) {
	if p.format == Empty {
		return Found{}, EmptyPayload, true
	}
	sum := PayloadSHA256(m.raw())
	return newKey(Content, Field{"sha256", hex.EncodeToString(sum[:])}), "", true
}
