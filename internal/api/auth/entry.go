package auth

import (
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/rules"
	"dedupledger/internal/setting"
)

const maxRate = 1_000_000

// entry is one token of the file.
type entry struct {
	at      setting.Place
	client  Client
	sum     [32]byte // of the secret; unless cert is set
	cert    string   // common name of a client certificate
	expires time.Time
	set     []string // what was written
}

var (
	// clientName has no slash: an origin is written as client/attempt.
	clientName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@+-]{0,63}$`)
	// moreOfName is what follows the common name in a distinguished name.
	moreOfName = regexp.MustCompile(`,\s*[A-Za-z]+=`)
)

// NameError says what is wrong with a client's name, or is nil.
func NameError(name string) error {
	if !clientName.MatchString(name) {
		return errors.New("write 1 to 64 letters, digits and . _ @ + -, the first a letter or digit")
	}
	return nil
}

// member reads one member of an entry.
type member struct {
	name string
	read func(*entry, setting.Written) error
	// mute: the value is not repeated in an error. Who writes the secret where its
	// SHA-256 belongs must not find it in a log.
	mute bool
}

func members() []member {
	return []member{
		{name: "name", read: (*entry).readName},
		{name: "sha256", read: (*entry).readSum, mute: true},
		{name: "cert", read: (*entry).readCert},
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
		return errors.New("write 64 hexadecimal digits in lower case, as dedup token hash prints them; never the token itself")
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
	if !ok || name == "" || moreOfName.MatchString(name) {
		return errors.New("write the common name of the client's certificate alone, as CN=as4-gateway")
	}
	e.cert = name
	return nil
}

func (e *entry) readTenants(w setting.Written) error {
	globs, err := w.AsList()
	if err != nil {
		return fmt.Errorf("%w of tenants, as [acme, beta-*]; [\"*\"] for all", err)
	}
	if len(globs) == 0 {
		return errors.New(`an empty list; write [acme, beta-*], or ["*"] for all tenants`)
	}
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

// ParseRoles reads names of roles.
func ParseRoles(names []string) (roles []Role, err error) {
	for _, name := range names {
		role := Role(name)
		if !slices.Contains(Roles(), role) {
			return nil, fmt.Errorf("%q: no such role; write some of %s", name, roleNames())
		}
		if slices.Contains(roles, role) {
			return nil, fmt.Errorf("%q: named twice", name)
		}
		roles = append(roles, role)
	}
	if len(roles) == 0 {
		return nil, errors.New("an empty list; write some of " + roleNames())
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

// ParseRate reads calls per second, as 500/s.
func ParseRate(text string) (float64, error) {
	number, perSecond := strings.CutSuffix(text, "/s")
	n, err := strconv.Atoi(number)
	if err != nil || n < 1 || n > maxRate || !perSecond {
		return 0, errors.New("write calls per second, as 500/s (1/s to 1000000/s); leave it out for no limit")
	}
	return float64(n), nil
}

func (e *entry) readExpires(w setting.Written) error {
	text, err := w.AsText()
	if err != nil {
		return err
	}
	if e.expires, err = time.Parse(time.RFC3339, text); err != nil {
		return errors.New("write a time, as 2027-03-01T00:00:00Z; leave it out for a token that does not expire")
	}
	return nil
}

// missing says what an entry lacks, or has too much of.
func (e *entry) missing() (path, why string) {
	has := func(name string) bool { return slices.Contains(e.set, name) }
	switch {
	case !has("name"):
		return "name", "must be set: the client of what is registered with this token"
	case !has("sha256") && !has("cert"):
		return "", "needs sha256 of a bearer token (dedup token new makes one), or cert of a client certificate"
	case has("sha256") && has("cert"):
		return "cert", "set beside sha256; write two entries of one name"
	case !has("tenants"):
		return "tenants", `must be set: [acme, beta-*], or ["*"] for all tenants`
	case !has("roles"):
		return "roles", "must be set: some of " + roleNames()
	}
	return "", ""
}
