package config

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
	"dedupledger/topics"
)

func anything(string) error { return nil }

// address accepts host:port, with an IPv6 host in brackets.
func address(s string) error {
	host, port, err := net.SplitHostPort(s)
	if err != nil || host == "" || !isPort(port) || strings.ContainsAny(s, " /@") {
		return errors.New("write host:port")
	}
	return nil
}

// listenAddress may leave the host out, or be empty.
func listenAddress(s string) error {
	_, port, err := net.SplitHostPort(s)
	if s != "" && (err != nil || !isPort(port) || strings.ContainsAny(s, " /@")) {
		return errors.New(`write host:port or :port; "" for none`)
	}
	return nil
}

// tenant is the part of a scope before the colon, or empty.
func tenant(s string) error {
	if s == "" {
		return nil
	}
	if _, err := topics.ParseScope(s + ":x"); err != nil {
		return errors.New("write one tenant, 1 to 40 letters, digits and . _ -")
	}
	return nil
}

var headerToken = regexp.MustCompile(`^[A-Za-z0-9!#$%&'*+.^_|~-]*$`) // RFC 9110, 5.6.2

func headerName(s string) error {
	if !headerToken.MatchString(s) || strings.EqualFold(s, "Authorization") {
		return errors.New("write the name of a header that the proxy sets, as X-Forwarded-User")
	}
	return nil
}

func network(s string) error {
	_, addrErr := netip.ParseAddr(s)
	if _, err := netip.ParsePrefix(s); err != nil && addrErr != nil {
		return fmt.Errorf("%q: write addresses or networks, as [10.0.0.7, 10.1.0.0/16]", s)
	}
	return nil
}

func isPort(s string) bool {
	_, err := strconv.ParseUint(s, 10, 16)
	return err == nil
}

// groupName leaves room for the slot and the session in the transactional id.
func groupName(s string) error {
	const maximum = 200
	if s == "" || len(s) > maximum || !printable(s) {
		return errors.New("write 1 to 200 printable characters without blanks")
	}
	return nil
}

// redisPrefix rejects braces, which would put every cache entry in one Cluster hash slot.
func redisPrefix(s string) error {
	const maximum = 64
	if len(s) > maximum || !printable(s) || strings.ContainsAny(s, "{}") {
		return errors.New("write at most 64 printable characters without blanks and braces")
	}
	return nil
}

func printable(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
}

// postgresURL keeps the value out of its error, since it may contain a password.
func postgresURL(s string) error {
	if s == "" {
		return nil
	}
	u, err := connect.ParsePostgresURL(s)
	if err != nil || u.Scheme != "postgres" && u.Scheme != "postgresql" || strings.Trim(u.Path, "/") == "" {
		return errors.New("write postgres://user@host:5432/database")
	}
	return nil
}

// optionalDuration defaults to 0, for none.
func optionalDuration(path string, into *time.Duration, minimum, maximum time.Duration) key {
	return scalar(path, "0", func(s string) error {
		if s == "0" || s == "0s" {
			*into = 0
			return nil
		}
		d, err := setting.DurationWithin(s, minimum, maximum)
		if err != nil {
			return fmt.Errorf("%w, or 0 for none", err)
		}
		*into = d
		return nil
	})
}

// level accepts only the four level names, unlike slog's parser.
func level(path string, into *slog.Level) key {
	return scalar(path, "info", func(s string) error {
		levels := map[string]slog.Level{
			"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError,
		}
		l, ok := levels[s]
		if !ok {
			return errors.New("write debug, info, warn or error")
		}
		*into = l
		return nil
	})
}
