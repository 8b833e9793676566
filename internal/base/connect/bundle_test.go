package connect

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// negativeSerial returns a certificate like some old public roots, which Go cannot parse.
func negativeSerial(t *testing.T) []byte {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(0x7172737475)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)
	der = bytes.Replace(der, []byte("\x71\x72\x73\x74\x75"), []byte("\xf1\x72\x73\x74\x75"), 1)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func TestBundleWithANegativeSerialNumber(t *testing.T) {
	t.Parallel()
	p, odd := newPlace(t), negativeSerial(t)
	want, err := readRoots(p.tls.CAFile)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(p.tls.CAFile, slices.Concat(odd, []byte("# comment\n"), p.authority.PEM), 0o600))
	got, err := readRoots(p.tls.CAFile)
	require.NoError(t, err)
	require.True(t, want.Equal(got))

	require.NoError(t, os.WriteFile(p.tls.CAFile, odd, 0o600))
	require.ErrorContains(t, p.tls.CheckCA(), "negative serial number")
}

func TestTruncatedBundle(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	ca := p.authority.PEM
	leaf, err := os.ReadFile(p.tls.CertFile)
	require.NoError(t, err)
	for _, n := range []int{3, len("-----BEGIN CERTIFICATE-----\n"), len(ca) / 2, len(ca) - 3} {
		require.NoError(t, os.WriteFile(p.tls.CAFile, slices.Concat(ca, ca[:n]), 0o600))
		require.ErrorContains(t, p.tls.CheckCA(), "truncated", n)
		require.NoError(t, os.WriteFile(p.tls.CertFile, slices.Concat(leaf, ca[:n]), 0o600))
		require.ErrorContains(t, p.tls.CheckPair(), "truncated", n)
	}
	require.NoError(t, os.WriteFile(p.tls.CAFile, slices.Concat(ca[:len(ca)/2], []byte("\n"), ca), 0o600))
	require.ErrorContains(t, p.tls.CheckCA(), "truncated")

	windows := bytes.ReplaceAll(slices.Concat([]byte("Name\n-----\n"), ca, ca), []byte("\n"), []byte("\r\n"))
	require.NoError(t, os.WriteFile(p.tls.CAFile, bytes.TrimSpace(windows), 0o600))
	require.NoError(t, p.tls.CheckCA())
}

func TestPasswordFileHoldsAnEntraToken(t *testing.T) {
	t.Parallel()
	p, token := Password{File: filepath.Join(t.TempDir(), "token")}, strings.Repeat("e", 6900)
	require.NoError(t, os.WriteFile(p.File, []byte(token+"\n"), 0o600))
	got, err := p.Reveal()
	require.NoError(t, err)
	require.Equal(t, token, got)
}
