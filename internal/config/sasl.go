package config

import (
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
)

// SASL mechanisms, as Kafka names them.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
	OAuthBearer = "OAUTHBEARER"
	MSKIAM      = "AWS_MSK_IAM"
)

const (
	keyMechanism = "kafka.sasl.mechanism"
	keyUsername  = "kafka.sasl.username"
	keyEndpoint  = "kafka.sasl.token_url"
	keyFile      = "kafka.sasl.token_file"
)

// OAuth configures OAUTHBEARER. Exactly one of TokenURL and TokenFile is set.
type OAuth struct {
	TokenURL   setting.Secret
	CAFile     string            // of TokenURL
	Parameters map[string]string // of the token request
	TokenFile  string
	Extensions map[string]string // sent to the broker (KIP-342)
}

func saslMechanism(path string, into *string) key {
	all := []string{Plain, ScramSHA256, ScramSHA512, OAuthBearer, MSKIAM}
	return text(path, into, "", func(s string) error {
		if s != "" && !slices.Contains(all, s) {
			return errors.New("write " + oneOf(all) + `; "" for no login`)
		}
		return nil
	})
}

func (l *loader) checkSASL() {
	if !l.ok(keyMechanism) {
		return
	}
	s := &l.config.Kafka.SASL
	l.checkUnusedOAuth()
	switch s.Mechanism {
	case "":
		l.forbidLogin("set without " + keyMechanism + "; write PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 there")
	case OAuthBearer:
		l.checkOAuth()
	case MSKIAM:
		if !l.config.Kafka.TLS.Enabled {
			l.report(keyMechanism, keyMechanism, s.Mechanism, "needs kafka.tls.enabled: true")
		}
		if s.Username != "" || s.hasPassword() {
			l.requireLogin()
		}
	default:
		l.requireLogin()
	}
}

func (s *SASL) hasPassword() bool { return !s.Password.Inline.Empty() || s.Password.File != "" }

func (l *loader) requireLogin() {
	s := &l.config.Kafka.SASL
	if s.Username == "" {
		l.report(keyMechanism, keyMechanism, s.Mechanism, "needs "+keyUsername)
	}
	if !s.hasPassword() && l.ok("kafka.sasl.password_file", "kafka.sasl.password") {
		l.report(keyMechanism, keyMechanism, s.Mechanism, "needs kafka.sasl.password_file or kafka.sasl.password")
	}
}

func (l *loader) forbidLogin(why string) {
	s := &l.config.Kafka.SASL
	if s.Username != "" {
		l.report(keyUsername, keyUsername, s.Username, why)
	}
	if s.hasPassword() {
		l.report("kafka.sasl.password", "kafka.sasl.password_file", "", why)
	}
}

func (l *loader) checkUnusedOAuth() {
	s := &l.config.Kafka.SASL
	needs := func(path string, set bool, other string) {
		if set {
			l.report(path, path, "", "needs "+other)
		}
	}
	if s.Mechanism != OAuthBearer {
		const mechanism = keyMechanism + ": " + OAuthBearer
		needs(keyEndpoint, !s.OAuth.TokenURL.Empty(), mechanism)
		needs(keyFile, s.OAuth.TokenFile != "", mechanism)
		needs("kafka.sasl.extensions", len(s.OAuth.Extensions) > 0, mechanism)
	}
	if s.OAuth.TokenURL.Empty() {
		needs("kafka.sasl.token_ca_file", s.OAuth.CAFile != "", keyEndpoint)
		needs("kafka.sasl.token_parameters", len(s.OAuth.Parameters) > 0, keyEndpoint)
	}
}

func (l *loader) checkOAuth() {
	o := &l.config.Kafka.SASL.OAuth
	switch {
	case o.TokenURL.Empty() == (o.TokenFile == ""):
		l.report(keyMechanism, keyMechanism, OAuthBearer, "needs exactly one of "+keyEndpoint+" and "+keyFile)
	case !o.TokenURL.Empty():
		l.checkTokenEndpoint(o)
	default:
		l.forbidLogin("conflicts with " + keyFile + "; leave it out")
		if _, err := connect.ReadToken(o.TokenFile); err != nil && l.opens("kafka.brokers") {
			l.report(keyFile, keyFile, "", err.Error())
		}
	}
	// The grammar is in RFC 7628, section 3.1.
	for _, name := range slices.Sorted(maps.Keys(o.Extensions)) {
		value := o.Extensions[name]
		if name == "" || name == "auth" || strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz") != "" ||
			value == "" || strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r > '~' }) {
			l.report("kafka.sasl.extensions", "", name, "a name must be letters and not auth, and its value printable ASCII")
		}
	}
}

func (l *loader) checkTokenEndpoint(o *OAuth) {
	l.requireLogin()
	// The value is not shown, because it may contain a password.
	if u, err := url.Parse(o.TokenURL.Reveal()); err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.User != nil {
		l.report(keyEndpoint, keyEndpoint, "", "write an https:// or http:// URL without user and password")
	}
	if err := (connect.TLS{CAFile: o.CAFile}).CheckCA(); err != nil && l.opens("kafka.brokers") {
		l.report("kafka.sasl.token_ca_file", "", o.CAFile, err.Error())
	}
}
