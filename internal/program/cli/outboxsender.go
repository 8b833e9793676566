package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/outbox"
	"dedupledger/topics"
)

// outboxSender delivers to the relay's own destination, or else to the agreement's.
type outboxSender struct {
	own                                 outbox.Destination
	authorizationFile, authorizationDir string
	router                              outbox.Router
	needsScope                          func(topic string) bool
}

func (s *outboxSender) checkFlags() error {
	d := &s.own
	if len(slices.DeleteFunc([]string{d.Topic, d.URL, d.Dir}, func(s string) bool { return s == "" })) > 1 {
		return errors.New("give at most one of --topic, --url and --dir")
	}
	if d.Scope != "" && d.Topic == "" || s.authorizationFile != "" && (d.URL == "" || s.authorizationDir != "") || d.Suffix != "" && d.Dir == "" {
		return errors.New("--scope needs --topic, --suffix needs --dir, and --authorization-file needs --url without --authorization-dir")
	}
	if u, err := url.Parse(d.URL); d.URL != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		return errors.New("--url must start with http://host or https://host")
	}
	for flag, dir := range map[string]string{"--dir": d.Dir, "--authorization-dir": s.authorizationDir} {
		if info, err := os.Stat(dir); dir != "" && (err != nil || !info.IsDir()) {
			return fmt.Errorf("%s %q is not a directory", flag, dir)
		}
	}
	if s.authorizationFile == "" {
		return nil
	}
	_, err := s.authorization("")
	return err
}

// open checks the relay's own destination. Those of agreements may be down without harm to the others.
func (s *outboxSender) open(ctx context.Context, cfg *config.Config) (err error) {
	s.router.Header = s.authorization
	if s.needsScope, err = scopeRule(cfg); err != nil {
		return err
	}
	if s.own.Dir != "" {
		return s.openDir()
	}
	if s.own.URL != "" || len(cfg.Kafka.Brokers) == 0 {
		return nil
	}
	s.router.Kafka, err = kgo.NewClient(append(clients.KafkaOptions(cfg.Kafka), kgo.ProducerLinger(0),
		kgo.ProducerBatchMaxBytes(outbox.MaxPayload+1<<20), kgo.MaxBufferedBytes(outbox.MaxPayload+8<<20))...)
	if err != nil || s.own.Topic == "" {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, 3*outboxPingTimeout, fmt.Errorf("no answer within %s", 3*outboxPingTimeout))
	defer cancel()
	if err := clients.PingKafka(ctx, s.router.Kafka); err != nil {
		return fmt.Errorf("connecting to Kafka: %w", cmp.Or(context.Cause(ctx), clients.ExplainKafka(cfg.Kafka, err)))
	}
	return nil
}

func (s *outboxSender) openDir() (err error) {
	if s.own.Dir, err = filepath.Abs(s.own.Dir); err != nil {
		return err
	}
	probe, err := os.CreateTemp(s.own.Dir, ".*.tmp")
	if err != nil {
		return fmt.Errorf("--dir is not writable: %w", err)
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}

func (s *outboxSender) close() {
	if s.router.Kafka != nil {
		s.router.Kafka.Close()
	}
}

func (s *outboxSender) send(ctx context.Context, d *outbox.Delivery) error {
	to := cmp.Or(d.Destination, s.own)
	to.Scope, to.Suffix = cmp.Or(to.Scope, s.own.Scope), cmp.Or(to.Suffix, s.own.Suffix)
	if to.Topic != "" && s.needsScope(to.Topic) {
		if _, err := topics.ParseScope(cmp.Or(to.Scope, d.Partner)); err != nil {
			return &outbox.SendError{Code: "kafka.no_scope", Pause: true, Err: err}
		}
	}
	d.Destination = to
	return s.router.Send(ctx, d)
}

func (s *outboxSender) authorization(partner string) (http.Header, error) {
	file := s.authorizationFile
	if s.authorizationDir != "" {
		file = filepath.Join(s.authorizationDir, partner)
	}
	value, err := os.ReadFile(file)
	if s.authorizationFile == "" && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the Authorization header: %w", err)
	}
	return http.Header{"Authorization": {strings.Trim(string(value), "\ufeff \t\r\n")}}, nil
}

// scopeRule tells the topics on which the filter reads the scope from the record key.
func scopeRule(cfg *config.Config) (func(topic string) bool, error) {
	router, err := cfg.Router()
	return func(topic string) bool {
		return router.IsRaw(topic) && router.NamesScope(topic) && cfg.Topics.ScopeFrom[0] != topics.ScopeFromHeader
	}, err
}

// checkScope refuses record keys that the filter would dead-letter after the outbox has
// marked their messages as sent.
func checkScope(cfg *config.Config, to outbox.Destination, partners ...string) error {
	needsScope, err := scopeRule(cfg)
	if err != nil || to.Topic == "" || !needsScope(to.Topic) {
		return err
	}
	if to.Scope != "" || len(partners) == 0 {
		partners = []string{to.Scope}
	}
	for _, key := range partners {
		if _, err := topics.ParseScope(key); err != nil {
			return fmt.Errorf("%s is a raw topic, so it needs --scope TENANT:FLOW", to.Topic)
		}
	}
	return nil
}
