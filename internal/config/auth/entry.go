package auth

import (
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
)

// entry is one token of the file.
type entry struct {
	at      setting.Place
	client  Client
	sum     [32]byte // token hash, unless cert, user or claim is set
	cert    string   // common name of a client certificate
	user    string   // value of a trusted proxy's user header
	claim   claim    // selects users of the identity provider
	globs   []string // of client.Tenants
	expires time.Time
	set     []string // members present in the file
}

func (e *entry) expired(now time.Time) bool { return !e.expires.IsZero() && !now.Before(e.expires) }

var (
	// clientName has no slash: an origin is written as client/attempt.
	clientName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@+-]{0,63}$`)
	// extraAttribute matches further attributes of a distinguished name.
	extraAttribute = regexp.MustCompile(`,\s*[A-Za-z]+=`)
)

// NameError validates a client name.
func NameError(name string) error {
	if !clientName.MatchString(name) {
		return errors.New("must be 1 to 64 letters, digits and . _ @ + -, starting with a letter or digit")
	}
	return nil
}

// member reads one member of an entry.
type member struct {
	name string
	read func(*entry, setting.Written) error
	// redact keeps the value out of errors, in case someone pasted the token instead of its
	// hash.
	redact bool
}

func members() []member {
	return []member{
		{name: "name", read: (*entry).readName},
		{name: "sha256", read: (*entry).readSum, redact: true},
		{name: "cert", read: (*entry).readCert},
		{name: "user", read: (*entry).readUser},
		{name: "group", read: (*entry).readGroup},
		{name: "claim", read: (*entry).readClaim},
		{name: "tenants", read: (*entry).readTenants},
		{name: "roles", read: (*entry).readRoles},
		{name: "rate", read: (*entry).readRate},
		{name: "expires", read: (*entry).readExpires},
	}
}

func memberNames() string {
	var names []string
	for _, m := range members() {
		names = append(names, m.name)
	}
	return strings.Join(names, ", ")
}

func (e *entry) readName(w setting.Written) (err error) {
	if e.client.Name, err = w.AsText(); err != nil {
		return err
	}
	return NameError(e.client.Name)
}

func (e *entry) readSum(w setting.Written) error {
	text, err := w.AsText()
	if err != nil {
		return err
	}
	sum, err := hex.DecodeString(text)
	if err != nil || len(sum) != len(e.sum) || strings.ToLower(text) != text {
		return errors.New("must be 64 lower-case hexadecimal digits from dedup token hash, never the token itself")
	}
	e.sum = [32]byte(sum)
	return nil
}

func (e *entry) readCert(w setting.Written) error {
	text, err := w.AsText()
	if err != nil {
		return err
	}
	name, ok := strings.CutPrefix(text, "CN=")
	if !ok || name == "" || extraAttribute.MatchString(name) {
		return errors.New("must be only the certificate's common name, such as CN=as4-gateway")
	}
	e.cert = name
	return nil
}

func (e *entry) readUser(w setting.Written) (err error) {
	if e.user, err = w.AsText(); err != nil {
		return err
	}
	if e.user == "" || person(e.user) != e.user {
		return errors.New("must be the user's name in http.user_header: 1 to 200 printable ASCII characters")
	}
	return nil
}

func (e *entry) readGroup(w setting.Written) error {
	group, err := w.AsText()
	if err == nil && group == "" {
		err = errors.New("must be a value of the identity provider's claim groups")
	}
	e.claim = claim{"groups", group}
	return err
}

func (e *entry) readClaim(w setting.Written) error {
	text, err := w.AsText()
	name, value, _ := strings.Cut(text, "=")
	e.claim = claim{strings.TrimSpace(name), strings.TrimSpace(value)}
	if err != nil || e.claim.name == "" || e.claim.value == "" {
		return errors.New("must be a claim and its value, such as realm_access.roles=auditor")
	}
	return nil
}

func (e *entry) readTenants(w setting.Written) error {
	globs, err := w.AsList()
	if err != nil {
		return fmt.Errorf("%w of tenants, such as [acme, beta-*]; [\"*\"] for all", err)
	}
	if len(globs) == 0 {
		return errors.New(`an empty list; use [acme, beta-*], or ["*"] for all tenants`)
	}
	e.globs = globs
	e.client.Tenants, err = rules.NewTenants(globs...)
	return err
}

func (e *entry) readRoles(w setting.Written) error {
	names, err := w.AsList()
	if err != nil {
		return fmt.Errorf("%w of roles: %s", err, roleNames())
	}
	e.client.Roles, err = ParseRoles(names)
	return err
}

// ParseRoles parses a non-empty list of distinct roles.
func ParseRoles(names []string) (roles []Role, err error) {
	for _, name := range names {
		role := Role(name)
		if !slices.Contains(Roles(), role) {
			return nil, fmt.Errorf("%q: no such role; choose from %s", name, roleNames())
		}
		if slices.Contains(roles, role) {
			return nil, fmt.Errorf("%q: named twice", name)
		}
		roles = append(roles, role)
	}
	if len(roles) == 0 {
		return nil, errors.New("an empty list; choose from " + roleNames())
	}
	return roles, nil
}

func roleNames() string {
	var names []string
	for _, r := range Roles() {
		names = append(names, string(r))
	}
	return strings.Join(names, ", ")
}

func (e *entry) readRate(w setting.Written) error {
	text, err := w.AsText()
	if err != nil {
		return err
	}
	e.client.Rate, err = ParseRate(text)
	return err
}

// ParseRate parses a rate such as 500/s.
func ParseRate(text string) (float64, error) {
	n, err := setting.ParseRate(text)
	if err != nil || !strings.HasSuffix(text, "/s") {
		return 0, errors.New("must be a rate from 1/s to 1000000/s; omit it for no limit")
	}
	return float64(n), nil
}

func (e *entry) readExpires(w setting.Written) error {
	text, err := w.AsText()
	if err != nil {
		return err
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700", time.DateOnly} {
		if e.expires, err = time.Parse(layout, strings.Replace(text, " ", "T", 1)); err == nil {
			return nil
		}
	}
	return errors.New("must be a time such as 2027-03-01T00:00:00Z; omit it for a token that does not expire")
}

// missing reports the first missing or conflicting member.
func (e *entry) missing() (path, why string) {
	has := func(name string) bool { return slices.Contains(e.set, name) }
	oidc := has("group") || has("claim")
	switch {
	case has("group") && has("claim"):
		return "claim", "cannot be combined with group; use two entries"
	case oidc && (has("name") || has("sha256") || has("cert") || has("user")):
		return "", "an entry with group or claim takes no name, sha256, cert or user: the identity provider names its users"
	case !oidc && !has("name"):
		return "name", "must be set: the client name stored with each registration"
	case has("user") && (has("sha256") || has("cert")):
		return "user", "cannot be combined with sha256 or cert; use two entries with the same name"
	case !oidc && !has("sha256") && !has("cert") && !has("user"):
		return "", "needs sha256 of a bearer token (dedup token new makes one), cert of a client certificate, user from a trusted proxy, or group or claim from the identity provider"
	case has("sha256") && has("cert"):
		return "cert", "cannot be combined with sha256; use two entries with the same name"
	case !has("tenants"):
		return "tenants", `must be set: [acme, beta-*], or ["*"] for all tenants`
	case !has("roles"):
		return "roles", "must be set: choose from " + roleNames()
	}
	return "", ""
}
