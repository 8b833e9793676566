package container

import (
	"bytes"
	"regexp"
)

const maxSMIMEHeader = 4 << 10

var (
	smimeType = regexp.MustCompile(`(?im)^content-type:\s*application/(x-)?pkcs7-mime\b`)
	emptyLine = regexp.MustCompile(`\n\r?\n`)
)

// smimeBody returns the .p7m in an application/pkcs7-mime entity (RFC 8551), or nil.
func smimeBody(text []byte) []byte {
	const look = len("Content-")
	if len(text) < look || !bytes.EqualFold(text[:look], []byte("Content-")) && !bytes.EqualFold(text[:look], []byte("MIME-Ver")) {
		return nil
	}
	end := emptyLine.FindIndex(text[:min(len(text), maxSMIMEHeader)])
	if end == nil {
		return nil
	}
	if body := text[end[1]:]; (cmsType(body) != nil || isEncodedP7M(body)) && smimeType.Match(text[:end[0]]) {
		return body
	}
	return nil
}

func openSMIME(value []byte, b *budget) Opened {
	body := smimeBody(withoutLead(value))
	if cmsType(body) != nil {
		return openP7M(body, b)
	}
	return openEncodedP7M(body, b)
}
