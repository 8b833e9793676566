package connect

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"regexp"
)

// maxPEM limits a PEM file to about four times the bundle of all public CAs.
const maxPEM = 1 << 20

var (
	errTruncated = errors.New("holds a truncated or damaged PEM block")

	// pemStart matches the first line of a block, or what the end of the file left of it.
	pemStart = regexp.MustCompile(`(?m)^-----BEGIN|^-{1,5}(B|BE|BEG|BEGI)?\z`)
)

// readPEM reads a file whose blocks are all complete. pem.Decode skips the others, and
// would accept a half-written bundle.
func readPEM(what, file string) (text []byte, blocks []*pem.Block, err error) {
	if text, err = readFile(what, file, maxPEM); err != nil {
		return nil, nil, err
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}
	switch {
	case len(blocks) == 0:
		return nil, nil, &FileError{what, file, errNoCerts}
	case len(blocks) < len(pemStart.FindAllIndex(text, -1)):
		return nil, nil, &FileError{what, file, errTruncated}
	}
	return text, blocks, nil
}

// readRoots skips certificates that Go cannot parse, as it does in the system's bundle.
// Some public roots have a negative serial number.
func readRoots(file string) (*x509.CertPool, error) {
	const what = "CA file"
	_, blocks, err := readPEM(what, file)
	if err != nil {
		return nil, err
	}
	roots, found := x509.NewCertPool(), false
	var skipped error
	for _, block := range blocks {
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			skipped = err
			continue
		}
		roots.AddCert(cert)
		found = true
	}
	if !found {
		return nil, &FileError{what, file, cmp.Or(skipped, errNoCerts)}
	}
	return roots, nil
}
