package auth

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"dedupledger/internal/rules"
)

// LocalName is the client of all calls where there is no tokens file.
const LocalName = "local"

// maxPerson bounds what a proxy tells of a person, in bytes.
const maxPerson = 200

// Door is api.Authenticator: it tells who calls.
type Door struct {
	File *File // nil: only loopback is served
	// UserHeader names the person in requests from Proxies; "": none does.
	UserHeader string
	Proxies    []netip.Prefix
	Now        func() time.Time // nil: time.Now
}

// Authenticate tells the client of the request's bearer token, or else of its
// verified client certificate, and the person for whom a trusted proxy speaks. No
// error holds anything of the token.
func (d *Door) Authenticate(r *http.Request) (Client, error) {
	from := peer(r)
	c, err := d.client(r, from)
	if err == nil && d.UserHeader != "" && d.trusts(from) {
		c.Person = person(r.Header.Get(d.UserHeader))
	}
	return c, err
}

func (d *Door) client(r *http.Request, from netip.Addr) (Client, error) {
	if d.File == nil {
		return loopback(r, from)
	}
	now := time.Now
	if d.Now != nil {
		now = d.Now
	}
	book := d.File.Now()
	if header := r.Header.Get("Authorization"); header != "" {
		secret, ok := bearer(header)
		if !ok {
			return Client{}, ErrAuthMissing
		}
		return found(book.Find(secret, now()))
	}
	if r.TLS != nil && len(r.TLS.VerifiedChains) > 0 {
		return found(book.FindCert(r.TLS.VerifiedChains[0][0].Subject.CommonName, now()))
	}
	return Client{}, ErrAuthMissing
}

func found(c *Client, err error) (Client, error) {
	if err != nil {
		return Client{}, fmt.Errorf("%w: %w", ErrAuthInvalid, err)
	}
	return *c, nil
}

// bearer reads the header's one token (RFC 6750); the scheme's name is in any case.
func bearer(header string) (secret string, ok bool) {
	scheme, secret, ok := strings.Cut(header, " ")
	secret = strings.TrimSpace(secret)
	return secret, ok && strings.EqualFold(scheme, "Bearer") && secret != ""
}

// loopback takes a call from this machine. One that a proxy passed on comes over
// loopback as well and may be anybody's.
func loopback(r *http.Request, from netip.Addr) (Client, error) {
	if !from.IsLoopback() || r.Header.Get("Forwarded") != "" || r.Header.Get("X-Forwarded-For") != "" {
		return Client{}, ErrAuthUnset
	}
	all, err := rules.NewTenants("*")
	return Client{Name: LocalName, Tenants: all, Roles: Roles()}, err
}

// peer is the address that the connection comes from; the zero one where it has
// none.
func peer(r *http.Request) netip.Addr {
	at, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return netip.Addr{}
	}
	return at.Addr().Unmap().WithZone("")
}

func (d *Door) trusts(from netip.Addr) bool {
	for _, p := range d.Proxies {
		if p.Contains(from) {
			return true
		}
	}
	return false
}

// person is a name that can be stored and shown; anything else is nobody's.
func person(text string) string {
	if len(text) > maxPerson || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return ""
	}
	return strings.TrimSpace(text)
}
