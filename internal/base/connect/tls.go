package connect

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net"
	"time"
)

// HandshakeTimeout limits a handshake with an unresponsive server.
const HandshakeTimeout = 10 * time.Second

// TLS holds the settings for outgoing connections. The PEM files are read for each
// connection.
type TLS struct {
	Enabled    bool
	CAFile     string // "" uses the system's CAs
	CertFile   string // client certificate and chain; optional
	KeyFile    string // its key
	ServerName string // the name in the server's certificate; "" is the host that is dialled
}

// Config loads the files for a connection to host. File errors are *FileError.
func (t TLS) Config(host string) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: cmp.Or(t.ServerName, host)}
	if t.CAFile != "" {
		roots, err := readRoots(t.CAFile)
		if err != nil {
			return nil, err
		}
		c.RootCAs = roots
	}
	if t.CertFile != "" {
		pair, err := readPair(t.CertFile, t.KeyFile)
		if err != nil {
			return nil, err
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

// CheckCA reads the CA file without connecting.
func (t TLS) CheckCA() error {
	if t.CAFile == "" {
		return nil
	}
	_, err := readRoots(t.CAFile)
	return err
}

// CheckPair reads certificate and key.
func (t TLS) CheckPair() error {
	if t.CertFile == "" || t.KeyFile == "" {
		return nil
	}
	_, err := readPair(t.CertFile, t.KeyFile)
	return err
}

// Check reads all files.
func (t TLS) Check() error {
	if err := t.CheckCA(); err != nil {
		return err
	}
	return t.CheckPair()
}

func readPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, _, err := readPEM("certificate file", certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := readFile("key file", keyFile, maxPEM)
	if err != nil {
		return tls.Certificate{}, err
	}
	if block, _ := pem.Decode(key); block == nil || !bytes.HasSuffix([]byte(block.Type), []byte("PRIVATE KEY")) {
		return tls.Certificate{}, &FileError{"key file", keyFile, errNoKey}
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return pair, &FileError{"certificate file", certFile, fmt.Errorf("with key file %s: %w", keyFile, err)}
	}
	return pair, nil
}

// Expired reports whether the client certificate has expired, and when.
func (t TLS) Expired(now time.Time) (since time.Time, over bool) {
	if t.CertFile == "" {
		return since, false
	}
	pair, err := readPair(t.CertFile, t.KeyFile)
	if err != nil || pair.Leaf == nil {
		return since, false
	}
	return pair.Leaf.NotAfter, now.After(pair.Leaf.NotAfter)
}

// Dial makes a connection; with TLS the handshake is part of it.
func (t TLS) Dial(ctx context.Context, d *net.Dialer, network, addr string) (net.Conn, error) {
	if !t.Enabled {
		return d.DialContext(ctx, network, addr)
	}
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, fmt.Errorf("dialling %s: %w", addr, err)
	}
	config, err := t.Config(host)
	if err != nil {
		return nil, err
	}
	conn, err := d.DialContext(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, HandshakeTimeout)
	defer cancel()
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // report the handshake error instead
		return nil, &HandshakeError{addr, err}
	}
	return secure, nil
}

// HandshakeError is a handshake that failed.
type HandshakeError struct {
	Addr string
	Err  error
}

func (e *HandshakeError) Error() string { return fmt.Sprintf("TLS with %s: %v", e.Addr, e.Err) }
func (e *HandshakeError) Unwrap() error { return e.Err }

// Temporary makes clients retry, because a rotation may be in progress.
func (e *HandshakeError) Temporary() bool { return true }

// PostgresTLS extracts the TLS file names from a PostgreSQL URL, for validation. The
// driver parses the URL itself.
func PostgresTLS(text string) (TLS, error) {
	u, err := ParsePostgresURL(text)
	if err != nil {
		return TLS{}, err
	}
	q := u.Query()
	t := TLS{
		Enabled: q.Get("sslmode") != "disable",
		CAFile:  q.Get("sslrootcert"), CertFile: q.Get("sslcert"), KeyFile: q.Get("sslkey"),
	}
	if t.CAFile == "system" {
		t.CAFile = ""
	}
	return t, nil
}
