package receipts

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/textproto"
	"regexp"
	"strings"

	"dedupledger/internal/core/edi"
)

// The reject codes of an MDN that need not be a rejection.
const (
	// CodeProcessingError is the catch-all of RFC 4130, which receivers also use for their own faults.
	CodeProcessingError = "mdn.unexpected-processing-error"
	// CodeDuplicate begins the codes which say that the partner already has this Message-ID.
	CodeDuplicate = "mdn.duplicate"
)

// maxDepth allows a signed wrapper around the report, and one to spare.
const maxDepth = 3

var (
	errNoReport = errors.New("the MDN has no part of type message/disposition-notification")
	// disposition matches "mode; type/modifier: description" (RFC 4130 section 7.4.3).
	disposition = regexp.MustCompile(`(?i)^[^;]*;\s*(processed|failed|denied|deleted)\s*(?:/\s*([^:]*?)\s*(?::(.*))?)?$`)
	comment     = regexp.MustCompile(`\([^()]*\)`)
	// lineEnds makes them uniform, as the MIME reader requires. That spoils only the signature.
	lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")
)

// LooksLikeMDN reports whether an HTTP response is meant as an MDN, readable or not.
func LooksLikeMDN(header textproto.MIMEHeader, body []byte) bool {
	kind := strings.ToLower(header.Get("Content-Type"))
	announced := strings.HasPrefix(kind, "multipart/") || strings.Contains(kind, "pkcs7") || strings.Contains(kind, "disposition-notification")
	return announced && len(body) > 0 || bytes.Contains(bytes.ToLower(body), []byte("message/disposition-notification"))
}

// ReadMDN reads an MDN, also inside multipart/signed. It does not verify the signature.
func ReadMDN(header textproto.MIMEHeader, body []byte) (Receipt, error) {
	fields, err := findReport(header, []byte(lineEnds.Replace(string(body))), 0)
	if err != nil {
		return Receipt{}, err
	}
	return readReport(fields)
}

// readMDNFile accepts an MDN with or without its HTTP status line and headers.
func readMDNFile(data string) ([]Receipt, error) {
	data = lineEnds.Replace(data)
	if strings.HasPrefix(data, "HTTP/") || strings.HasPrefix(data, "POST ") {
		_, data, _ = strings.Cut(data, "\n")
	}
	header, body := textproto.MIMEHeader{}, []byte(data)
	if !strings.HasPrefix(data, "--") {
		var err error
		if header, body, err = splitHeader(body); err != nil || header.Get("Content-Type") == "" {
			return nil, errors.New("the file is not EDIFACT, X12 or an MDN")
		}
	}
	r, err := ReadMDN(header, body)
	if err != nil {
		return nil, err
	}
	return []Receipt{r}, nil
}

func splitHeader(entity []byte) (textproto.MIMEHeader, []byte, error) {
	in := bufio.NewReader(io.MultiReader(bytes.NewReader(bytes.TrimLeft(entity, edi.Padding)), strings.NewReader("\n\n")))
	header, err := textproto.NewReader(in).ReadMIMEHeader()
	if err != nil {
		return nil, nil, errors.New("the MDN has a malformed header field")
	}
	body, err := io.ReadAll(in)
	return header, body, err
}

// findReport returns the fields of the disposition notification in a MIME entity.
func findReport(header textproto.MIMEHeader, body []byte, depth int) (fields textproto.MIMEHeader, err error) {
	kind, parameters, _ := mime.ParseMediaType(header.Get("Content-Type")) // without a boundary, the body names it
	switch {
	case strings.Contains(kind, "pkcs7-mime"):
		return nil, errors.New("the MDN is encrypted, compressed or opaquely signed")
	case kind == "message/disposition-notification":
		if strings.EqualFold(header.Get("Content-Transfer-Encoding"), "base64") {
			if body, err = base64.StdEncoding.AppendDecode(nil, bytes.TrimSpace(body)); err != nil {
				return nil, errors.New("the MDN has malformed base64")
			}
		}
		fields, _, err = splitHeader(body)
		return fields, err
	case depth < maxDepth && (depth == 0 || strings.HasPrefix(kind, "multipart/")):
		return findInParts(body, cmp.Or(parameters["boundary"], firstBoundary(body)), depth)
	}
	return nil, errNoReport
}

func firstBoundary(body []byte) string {
	for line := range bytes.Lines(body) {
		if boundary, ok := bytes.CutPrefix(line, []byte("--")); ok {
			return string(bytes.TrimSpace(boundary))
		}
	}
	return ""
}

// findInParts reads to the closing boundary, because a cut could turn "processed/error" into "processed".
func findInParts(body []byte, boundary string, depth int) (report textproto.MIMEHeader, err error) {
	parts := multipart.NewReader(bytes.NewReader(body), boundary)
	for {
		part, err := parts.NextPart()
		if err == io.EOF { //nolint:errorlint // a wrapped EOF means that the closing boundary is missing
			break
		}
		var content []byte
		if err == nil {
			content, err = io.ReadAll(part)
		}
		if err != nil {
			return nil, errors.New("the MDN is cut off or its MIME structure is malformed")
		}
		if report == nil {
			if report, err = findReport(part.Header, content, depth+1); err != nil && !errors.Is(err, errNoReport) {
				return nil, err
			}
		}
	}
	if report == nil {
		return nil, errNoReport
	}
	return report, nil
}

func readReport(fields textproto.MIMEHeader) (Receipt, error) {
	r := Receipt{Kind: MDN, Reference: strings.Trim(fields.Get("Original-Message-ID"), "<> \t"), Level: levelTransfer}
	m := disposition.FindStringSubmatch(strings.TrimSpace(comment.ReplaceAllString(fields.Get("Disposition"), "")))
	switch {
	case !isReference(r.Reference):
		return r, errors.New("the MDN has no Original-Message-ID")
	case m == nil || len(fields.Values("Disposition")) > 1:
		return r, errors.New("the MDN has no Disposition of type processed or failed")
	}
	// After a warning the partner has the message, unless it took it for a duplicate of another.
	reason := code(MDN, cmp.Or(strings.TrimSpace(m[3]), m[2], m[1]))
	if !strings.EqualFold(m[1], "processed") || m[2] != "" && !strings.EqualFold(m[2], "warning") || strings.HasPrefix(reason, CodeDuplicate) {
		r.RejectCode = reason
	}
	return r, nil
}
