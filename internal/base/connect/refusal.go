package connect

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"
)

// Refusal is a connection error with its cause and fix.
type Refusal struct {
	Sentence string // what is wrong, and what to do
	// Retriable is true if a retry may succeed, as during a rotation or a server start.
	Retriable bool
	Err       error
}

func (r *Refusal) Error() string { return r.Sentence + ": " + r.Err.Error() }
func (r *Refusal) Unwrap() error { return r.Err }

// Service describes a server for Explain.
type Service struct {
	Name string // "Kafka"
	TLS  TLS
	// Names of the settings, as users write them.
	Switch, CA, Cert, ServerName string
}

// Explain wraps a recognised connection error in a Refusal and returns others
// unchanged.
func (s Service) Explain(err error) error {
	if err == nil {
		return nil
	}
	if _, known := errors.AsType[*Refusal](err); known {
		return err
	}
	if file, ok := errors.AsType[*FileError](err); ok {
		return &Refusal{fmt.Sprintf("a file for connections to %s cannot be used and will be reread on the next attempt: %s", s.Name, file.File), true, file}
	}
	if sentence := s.certificate(err); sentence != "" {
		return &Refusal{Sentence: sentence, Err: err}
	}
	return s.connection(err)
}

// certificate explains why the server's certificate failed verification.
func (s Service) certificate(err error) string {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		if s.TLS.CAFile == "" {
			return fmt.Sprintf("%s's certificate is not signed by a CA that this system trusts: set its CA file in %s", s.Name, s.CA)
		}
		return fmt.Sprintf("%s's certificate is not signed by a CA in %s: add its CA certificate to %s", s.Name, s.TLS.CAFile, s.CA)
	}
	if host, ok := errors.AsType[x509.HostnameError](err); ok {
		return fmt.Sprintf("%s's certificate is for %s and not for %s: use one of its names, or a certificate for this one%s",
			s.Name, names(host.Certificate), host.Host, s.orServerName())
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Cert != nil {
		if invalid.Reason == x509.Expired {
			return fmt.Sprintf("%s's certificate is valid from %s to %s only: give the server a new one (or set this machine's clock)",
				s.Name, day(invalid.Cert.NotBefore), day(invalid.Cert.NotAfter))
		}
		return s.Name + "'s certificate is not valid for this use: replace it on the server"
	}
	return ""
}

func (s Service) orServerName() string {
	if s.ServerName == "" {
		return ""
	}
	return ", or set " + s.ServerName
}

func names(c *x509.Certificate) string {
	if c == nil {
		return "another host"
	}
	all := append([]string{}, c.DNSNames...)
	for _, ip := range c.IPAddresses {
		all = append(all, ip.String())
	}
	if len(all) == 0 {
		return "no host"
	}
	return strings.Join(all, ", ")
}

func day(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// connection explains why the server rejected the connection.
func (s Service) connection(err error) error {
	refused := isAlert(err)
	_, plain := errors.AsType[*PlainToTLSError](err)
	_, record := errors.AsType[tls.RecordHeaderError](err)
	gone := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
	since, over := s.TLS.Expired(time.Now())
	switch {
	case plain:
		return &Refusal{Sentence: fmt.Sprintf("%s expects TLS on this port: set %s, or use its port without TLS", s.Name, s.Switch), Err: err}
	case record:
		return &Refusal{Sentence: fmt.Sprintf("%s does not speak TLS on this port: use its TLS port, or turn %s off", s.Name, s.Switch), Err: err}
	case (refused || gone) && over:
		return &Refusal{Sentence: fmt.Sprintf("the client certificate in %s (%s) expired on %s: replace it", s.TLS.CertFile, s.Cert, day(since)), Err: err}
	case refused && s.TLS.CertFile == "":
		return &Refusal{Sentence: fmt.Sprintf("%s aborted the handshake and probably requires a client certificate: set one in %s", s.Name, s.Cert), Err: err}
	case refused:
		return &Refusal{Sentence: fmt.Sprintf("%s rejects the client certificate in %s (%s): it must be signed by an authority that the server trusts", s.Name, s.TLS.CertFile, s.Cert), Err: err}
	case gone && s.TLS.Enabled:
		return &Refusal{fmt.Sprintf("%s closes each new connection: this may be a port without TLS (%s), or it may want a client certificate (%s) or a login", s.Name, s.Switch, s.Cert), true, err}
	case gone:
		return &Refusal{fmt.Sprintf("%s closes each new connection: this may be a port with TLS (%s), or it may want a login", s.Name, s.Switch), true, err}
	}
	return err
}

// isAlert reports whether the other side ended the handshake with a TLS alert;
// crypto/tls gives such an error this operation and no type of its own.
func isAlert(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error"
}

// Permanent reports whether err is a Refusal that no retry can fix.
func Permanent(err error) bool {
	r, ok := errors.AsType[*Refusal](err)
	return ok && !r.Retriable
}
