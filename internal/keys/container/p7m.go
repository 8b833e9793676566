package container

import (
	"bytes"
	"encoding/base64"
	"slices"

	"github.com/smallstep/pkcs7"

	"dedupledger/internal/core/msgkey"
)

// Content types of CMS (RFC 5652, RFC 5083, RFC 3274), as encoded with their tag and length.
const (
	cmsSigned        = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"
	cmsEnveloped     = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x03"
	cmsEncrypted     = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x06"
	cmsAuthEnveloped = "\x06\x0b\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x01\x17"
	cmsCompressed    = "\x06\x0b\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x01\x09"
)

// cmsType returns the content type that a CMS file starts with, or nil.
func cmsType(value []byte) []byte {
	if len(value) < 2 || value[0] != berSequence {
		return nil
	}
	at := 2
	if value[1] > berIndefinite {
		at += int(value[1] - berIndefinite)
	}
	rest := value[min(at, len(value)):]
	for _, t := range [...]string{cmsSigned, cmsEnveloped, cmsEncrypted, cmsAuthEnveloped, cmsCompressed} {
		if hasPrefix(rest, t) {
			return rest[:len(t)]
		}
	}
	return nil
}

func openP7M(value []byte, b *budget) (o Opened) {
	switch t := string(cmsType(value)); {
	case t == cmsCompressed && b.version >= msgkey.Version7:
		return openCompressed(value, b)
	case t == cmsCompressed:
		return Opened{Code: msgkey.P7MCompressed}
	case t != cmsSigned:
		return Opened{Code: msgkey.P7MEncrypted} // the usual form of AS2, whose key is in its headers
	}
	der, certified, code := definite(value)
	if code != "" {
		return refused(code)
	}
	defer func() {
		if recover() != nil {
			o = refused(msgkey.P7MBroken)
		}
	}()
	signed, err := pkcs7.Parse(der)
	switch {
	case err != nil, len(signed.Content) == 0 && len(signed.Signers) == 0 && !certified:
		return refused(msgkey.P7MBroken)
	case len(signed.Content) == 0:
		return Opened{Code: msgkey.P7MDetached}
	}
	return Opened{Content: signed.Content}
}

func isPEM(text []byte) bool {
	return hasPrefix(text, "-----BEGIN PKCS7-----") || hasPrefix(text, "-----BEGIN CMS-----")
}

func isEncodedP7M(text []byte) bool {
	const look = 28 // characters that hold the longest header and type
	if len(text) < look || text[0] != 'M' {
		return isPEM(text)
	}
	var start [look]byte
	n, _ := base64.StdEncoding.Decode(start[:], text[:look]) // other text gives no type
	return cmsType(start[:n]) != nil
}

func openEncodedP7M(value []byte, b *budget) Opened {
	text := withoutLead(value)
	if isPEM(text) {
		_, text, _ = bytes.Cut(text[len("-----"):], []byte("-----"))
		var end []byte
		text, end, _ = bytes.Cut(text, []byte("-----END"))
		if _, rest, _ := bytes.Cut(end, []byte("-----")); !isPadding(rest) {
			return refused(msgkey.P7MBroken)
		}
	}
	text = slices.DeleteFunc(bytes.Clone(text), func(c byte) bool { return c <= ' ' })
	der, err := base64.RawStdEncoding.AppendDecode(nil, bytes.TrimRight(text, "="))
	if err != nil || cmsType(der) == nil {
		return refused(msgkey.P7MBroken)
	}
	return openP7M(der, b)
}
