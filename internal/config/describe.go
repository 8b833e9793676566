package config

import (
	"net/url"
	"slices"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// Key describes one setting.
type Key struct {
	Path     string // kafka.group
	Env      string // DEDUP_KAFKA_GROUP
	Default  setting.Written
	Meaning  string // description in Markdown
	Required bool   // it has no default
	Secret   bool   // its value must not be shown
}

// Keys returns all settings except flows, in documentation order.
func Keys() []Key {
	var all []Key
	means := meanings()
	for _, k := range (&Config{}).keys() {
		all = append(all, Key{
			Path: k.path, Env: k.env(), Default: k.parse(k.defaultValue, setting.Place{}), Meaning: means[k.path],
			Required: slices.Contains(Required(), k.path), Secret: k.secret,
		})
	}
	return all
}

// Value is what a key is set to.
type Value struct {
	Key
	Written setting.Written // At is zero for a default
	Hidden  bool            // a secret was removed from Written
}

// From is where the value comes from: "default", "dedup.yaml:3" or the name of
// an environment variable.
func (v Value) From() string {
	if v.Written.At == (setting.Place{}) {
		return "default"
	}
	return v.Written.At.String()
}

// Effective is a configuration with the source of each value. It holds no secrets.
type Effective struct {
	Config       *Config
	Values       []Value
	BuiltinRules bool
	Flows        []rules.Rule
	Set          *rules.Set // Flows, compiled
	Input        topics.Input
}

// Explain is like Load, but returns each value's source and requires no setting.
func Explain(path string, environ []string) (*Effective, []Warning, error) {
	l, warnings := read(path, environ, nil)
	if len(l.problems) > 0 {
		return nil, warnings, l.problems.Sorted()
	}
	set, err := l.config.Rules()
	if err != nil {
		return nil, warnings, err
	}
	input, err := l.config.Input()
	if err != nil {
		return nil, warnings, err
	}
	e := &Effective{Config: l.config, BuiltinRules: l.config.BuiltinRules, Flows: l.config.Flows, Set: set, Input: input}
	for _, k := range Keys() {
		w, written := l.written[k.Path]
		if !written {
			w = k.Default
		}
		v := Value{Key: k, Written: w}
		if k.Secret {
			v.Written.Text, v.Hidden = withoutSecret(w.Text)
		}
		e.Values = append(e.Values, v)
	}
	return e, warnings, nil
}

// withoutSecret strips the passwords from a URL, and hides any other value entirely.
func withoutSecret(text string) (shown string, hidden bool) {
	u, err := connect.ParsePostgresURL(text)
	if err != nil || u.Scheme == "" || u.Host == "" {
		return "", text != ""
	}
	if _, has := u.User.Password(); has {
		u.User, hidden = url.User(u.User.Username()), true
	}
	q := u.Query()
	for _, secret := range []string{"password", "sslpassword"} { // of libpq's parameters
		if q.Has(secret) {
			q.Del(secret)
			u.RawQuery, hidden = q.Encode(), true
		}
	}
	return u.String(), hidden
}
