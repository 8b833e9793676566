package config

import (
	"slices"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
)

// checkAccess reads all certificate files, so that a mistake is reported with its setting
// instead of as a failed connection.
func (l *loader) checkAccess() {
	l.checkTLS("kafka.brokers", "kafka.tls", l.config.Kafka.TLS)
	l.checkTLS("redis.addrs", "redis.tls", l.config.Redis.TLS)
	l.checkSASL()
	l.checkPostgresTLS("postgres.url", l.config.Postgres.URL)
	l.checkPostgresTLS("postgres.search_url", l.config.Postgres.SearchURL)
}

func (l *loader) checkTLS(store, path string, t connect.TLS) {
	for _, set := range []struct{ key, value string }{
		{path + ".ca_file", t.CAFile},
		{path + ".cert_file", t.CertFile},
		{path + ".key_file", t.KeyFile},
		{path + ".server_name", t.ServerName},
	} {
		if set.value != "" && !t.Enabled && l.ok(path+".enabled") {
			l.report(set.key, set.key, set.value, "conflicts with "+path+".enabled: false; set that to true, or leave this out")
		}
	}
	if !t.Enabled {
		return
	}
	if t.CertFile != "" && t.KeyFile == "" {
		l.report(path+".cert_file", path+".cert_file", t.CertFile, "needs its key in "+path+".key_file")
	}
	if t.KeyFile != "" && t.CertFile == "" {
		l.report(path+".key_file", path+".key_file", t.KeyFile, "needs its certificate in "+path+".cert_file")
	}
	if !l.opens(store) {
		return
	}
	if err := t.CheckCA(); err != nil {
		l.report(path+".ca_file", path+".ca_file", t.CAFile, err.Error())
	}
	if err := t.CheckPair(); err != nil {
		l.report(path+".cert_file", path+".cert_file", t.CertFile, err.Error())
	}
}

// checkPostgresTLS validates the URL's TLS parameters, because the driver's errors do not
// name the wrong one. The values it reports are not secret.
func (l *loader) checkPostgresTLS(path string, text setting.Secret) {
	u, err := connect.ParsePostgresURL(text.Reveal())
	if err != nil || !l.ok(path) {
		return
	}
	wrong := func(why string) { l.report(path, path, "", why) }
	q := u.Query()
	if mode := q.Get("sslmode"); mode != "" && !slices.Contains([]string{"disable", "allow", "prefer", "require", "verify-ca", "verify-full"}, mode) {
		wrong("sslmode=" + mode + ": write disable, allow, prefer, require, verify-ca or verify-full")
		return
	}
	if mode := q.Get("startup_parameters"); mode != "" && mode != "on" && mode != "off" {
		wrong("startup_parameters=" + mode + ": write on or off")
	}
	t, err := connect.PostgresTLS(text.Reveal())
	if err != nil {
		return
	}
	switch {
	case !t.Enabled && (t.CAFile != "" || t.CertFile != "" || t.KeyFile != ""):
		wrong("sslrootcert, sslcert and sslkey conflict with sslmode=disable: use sslmode=verify-full, or remove them")
		return
	case t.CertFile != "" && t.KeyFile == "":
		wrong("sslcert=" + t.CertFile + " needs its key in sslkey")
		return
	case t.KeyFile != "" && t.CertFile == "":
		wrong("sslkey=" + t.KeyFile + " needs its certificate in sslcert")
		return
	}
	if !t.Enabled || !l.opens("postgres.url") {
		return
	}
	if err := t.CheckCA(); err != nil {
		wrong("sslrootcert: " + err.Error())
	}
	if err := t.CheckPair(); err != nil && q.Get("sslpassword") == "" {
		wrong("sslcert and sslkey: " + err.Error())
	}
}
