package connect

import (
	"crypto/tls"
	"sync"
	"time"
)

// Listener holds the TLS settings for incoming connections. The files are PEM.
type Listener struct {
	CertFile     string // server certificate and chain; "" disables TLS
	KeyFile      string // its key
	ClientCAFile string // CAs for client certificates; "" requests none
}

// Enabled reports whether there is TLS at all.
func (l Listener) Enabled() bool { return l.CertFile != "" }

// Check reads certificate and key.
func (l Listener) Check() error { return TLS{CertFile: l.CertFile, KeyFile: l.KeyFile}.CheckPair() }

// CheckClientCA validates the client CA file.
func (l Listener) CheckClientCA() error { return TLS{CAFile: l.ClientCAFile}.CheckCA() }

// Config loads the files. Client certificates are optional, but must be signed by a CA
// in ClientCAFile.
func (l Listener) Config() (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	pair, err := readPair(l.CertFile, l.KeyFile)
	if err != nil {
		return nil, err
	}
	c.Certificates = []tls.Certificate{pair}
	if l.ClientCAFile != "" {
		if c.ClientCAs, err = readRoots(l.ClientCAFile); err != nil {
			return nil, err
		}
		c.ClientAuth = tls.VerifyClientCertIfGiven
	}
	return c, nil
}

// listenerAge is how long loaded files are cached.
const listenerAge = time.Second

// Rotating returns a configuration that reloads its files at most once a second. If
// that fails, it keeps the previous ones and calls warn once per error.
func (l Listener) Rotating(warn func(error)) (*tls.Config, error) {
	first, err := l.Config()
	if err != nil {
		return nil, err
	}
	r := &rotating{from: l, warn: warn, now: first, read: time.Now()}
	return &tls.Config{
		MinVersion: tls.VersionTLS12, NextProtos: first.NextProtos,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return r.latest(time.Now()), nil },
	}, nil
}

type rotating struct {
	from Listener
	warn func(error)

	mu        sync.Mutex
	now       *tls.Config
	read      time.Time
	lastError string
}

func (r *rotating) latest(at time.Time) *tls.Config {
	r.mu.Lock()
	defer r.mu.Unlock()
	if at.Sub(r.read) < listenerAge {
		return r.now
	}
	r.read = at
	next, err := r.from.Config()
	if err == nil {
		r.now, r.lastError = next, ""
		return r.now
	}
	if r.lastError != err.Error() {
		r.lastError = err.Error()
		r.warn(err)
	}
	return r.now
}
