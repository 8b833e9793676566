package devservices

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
)

const sourceEnvironment = "environment"

// endpoint is where a service was found.
type endpoint struct {
	name, version, source string
	address               string // as the environment variable spells it
	shown                 string // without credentials
}

func (e *endpoint) String() string {
	return fmt.Sprintf("%s %s %s %s", e.name, e.version, e.source, e.shown)
}

// absentError says that a program is not installed.
type absentError struct{ why string }

func (e *absentError) Error() string { return e.why }

func absent(why string) error { return &absentError{why} }

// UnavailableError says that a service cannot be had, and all ways to get it.
type UnavailableError struct {
	Service  string
	Variable string   // environment variable that may name it; "" where none would help
	Tried    []string // why each way was not open
}

func (e *UnavailableError) Error() string {
	how := "run `make services`"
	if e.Variable != "" {
		how = "set " + e.Variable + " to one that runs, or " + how
	}
	return fmt.Sprintf("no %s: %s; %s", e.Service, strings.Join(e.Tried, "; "), how)
}

// unavailable turns an absentError into the sentence for people, of a service
// of our own: the environment names none of these.
func unavailable(service string, err error) error {
	if a, ok := errors.AsType[*absentError](err); ok {
		return &UnavailableError{Service: service, Tried: []string{a.why}}
	}
	return err
}

func withoutCredentials(addr string) string {
	if u, err := url.Parse(addr); err == nil && u.Host != "" {
		return u.Host
	}
	return addr
}

// find takes the service that a variable names, and otherwise starts one. If the named one
// fails, that is an error: a test run must not quietly use another service than the one it was told to.
func (s *Services) find(ctx context.Context, to *endpoint, service, variable string,
	version func(ctx context.Context, address string) (string, error), start func(context.Context) (address, version string, err error),
) (err error) {
	*to = endpoint{name: service, source: sourceEnvironment, address: os.Getenv(variable)}
	if to.address == "" {
		to.source = s.own()
		to.address, to.version, err = start(ctx)
	} else {
		ctx, cancel := context.WithTimeoutCause(ctx, readyWithin, fmt.Errorf("it did not answer within %s", readyWithin))
		defer cancel()
		if to.version, err = version(ctx, to.address); err != nil {
			err = fmt.Errorf("%s: %w", variable, err)
		}
	}
	if u, ok := errors.AsType[*UnavailableError](err); ok {
		return &UnavailableError{Service: service, Variable: variable, Tried: append([]string{variable + " is not set", s.noEngine}, u.Tried...)}
	}
	if err != nil {
		return fmt.Errorf("%s from %s: %w", service, to.source, err)
	}
	to.shown = withoutCredentials(to.address)
	return nil
}

func (s *Services) ownKafka(ctx context.Context) (address, version string, err error) {
	s.opts.say("starting Kafka")
	k, err := s.StartKafka(ctx, KafkaOptions{Restricted: s.engine == nil, neverRestarted: true})
	if err != nil {
		return "", "", err
	}
	if s.engine == nil {
		s.KafkaRestricted = k.RestrictedAddr()
	}
	return k.Addr(), k.version, nil
}

func (s *Services) ownRedis(ctx context.Context) (address, version string, err error) {
	s.opts.say("starting Redis")
	r, err := s.StartRedis(ctx)
	if err != nil {
		return "", "", err
	}
	version, err = redisVersion(ctx, r.Addr())
	return r.Addr(), version, err
}

func (s *Services) ownPostgres(ctx context.Context) (address, version string, err error) {
	s.opts.say("starting PostgreSQL")
	p, err := s.StartPostgres(ctx, s.opts.PostgresSettings...)
	if err != nil {
		return "", "", err
	}
	version, err = postgresVersion(ctx, p.URL())
	return p.URL(), version, err
}
