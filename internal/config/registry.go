package config

import (
	"errors"
	"net/url"
	"strings"
	"time"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
)

// SchemaRegistry is where the schemas of Avro values come from.
type SchemaRegistry struct {
	URL      setting.Secret // empty = none; a secret only so that a mistaken password is not shown
	Username string
	Password connect.Password
	TLS      connect.TLS // an https URL enables it
	// UnknownWait is how long an unknown schema counts as an outage.
	UnknownWait time.Duration
	LongIDs     string // what Apicurio's IDs of 8 bytes are: global or content
}

func (r *SchemaRegistry) keys() []key {
	return []key{
		secret("schema_registry.url", &r.URL, registryURL),
		text("schema_registry.username", &r.Username, "", anything),
		secret("schema_registry.password", &r.Password.Inline, anything),
		text("schema_registry.password_file", &r.Password.File, "", anything),
		text("schema_registry.tls.ca_file", &r.TLS.CAFile, "", anything),
		text("schema_registry.tls.cert_file", &r.TLS.CertFile, "", anything),
		text("schema_registry.tls.key_file", &r.TLS.KeyFile, "", anything),
		duration("schema_registry.unknown_wait", &r.UnknownWait, "30s", time.Second, time.Hour),
		choice("schema_registry.long_ids", &r.LongIDs, "global", "global", "content"),
	}
}

func registryURL(s string) error {
	u, err := url.Parse(s)
	switch {
	case s == "":
		return nil
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.Fragment != "" || strings.Contains(s, ","):
		return errors.New("write one URL, as http://registry:8081")
	case u.User != nil:
		return errors.New("put the login into schema_registry.username and schema_registry.password_file")
	}
	return nil
}

// check validates the settings against each other and reads their files.
func (r *SchemaRegistry) check(l *loader) {
	const path = "schema_registry"
	if !l.ok(path + ".url") {
		return
	}
	r.TLS.Enabled = strings.HasPrefix(strings.ToLower(r.URL.Reveal()), "https:")
	hasPassword := r.Password.File != "" || !r.Password.Inline.Empty()
	switch {
	case r.URL.Empty() && r.Username != "":
		l.report(path+".username", path+".username", r.Username, "has no effect without "+path+".url")
	case r.Username == "" && hasPassword:
		l.report(path+".username", path+".url", "", "must be set with a password")
	case r.Password.File != "" && !r.Password.Inline.Empty():
		l.report(path+".password_file", path+".password", "", "conflicts with "+path+".password; set only one")
	case !r.TLS.Enabled && r.TLS != (connect.TLS{}):
		l.report(path+".url", path+".tls.ca_file", "", "must begin with https:// if "+path+".tls is set")
	default: // a command that needs Kafka may decode records
		l.checkTLS("kafka.brokers", path+".tls", r.TLS)
		l.checkPasswordFile("kafka.brokers", path+".password_file", r.Password)
	}
}
