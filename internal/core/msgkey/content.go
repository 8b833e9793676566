package msgkey

import "encoding/hex"

// fromContent extracts content:sha256:{hash of the value}. It is never a default,
// because two distinct messages may have equal bytes.
func fromContent(m *Message, p payload, with *settings) (Found, Code, bool) {
	if p.format == Empty {
		return Found{}, EmptyPayload, true
	}
	row, code := m.joinedRecordKey(with)
	if code != "" {
		return Found{}, code, true
	}
	sum := PayloadSHA256(m.raw())
	if row != nil {
		sum = PayloadSHA256(append(sum[:], row...))
	}
	return newKey(Content, Field{"sha256", hex.EncodeToString(sum[:])}), "", true
}
