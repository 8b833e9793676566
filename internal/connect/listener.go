package connect

import (
	"crypto/tls"
	"sync"
	"time"
)

// Listener is how the connections that are made to us are secured. Files hold PEM.
type Listener struct {
	CertFile     string // our certificate with its chain; "" is no TLS
	KeyFile      string // its key
	ClientCAFile string // who signs clients' certificates; "" is none are asked for
}

// Enabled reports whether there is TLS at all.
func (l Listener) Enabled() bool { return l.CertFile != "" }

// Check reads certificate and key.
func (l Listener) Check() error { return TLS{CertFile: l.CertFile, KeyFile: l.KeyFile}.CheckPair() }

// CheckClientCA reads the clients' authorities.
func (l Listener) CheckClientCA() error { return TLS{CAFile: l.ClientCAFile}.CheckCA() }

// Config reads the files as they are now. A client that shows a certificate must
// show one that the authorities in ClientCAFile have signed; one that shows none
// is let in, and what it may do is not decided here.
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

// listenerAge is how long files are taken for unchanged.
const listenerAge = time.Second

// Rotating is a configuration whose files are read again for new connections, at
// most once a second. While they cannot be read, as in the middle of a rotation,
// those of before serve, and warn is told once of each fault.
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

	mu   sync.Mutex
	now  *tls.Config
	read time.Time
	said string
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
		r.now, r.said = next, ""
		return r.now
	}
	if r.said != err.Error() {
		r.said = err.Error()
		r.warn(err)
	}
	return r.now
}
