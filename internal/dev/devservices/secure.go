package devservices

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"dedupledger/internal/dev/devservices/pki"
)

// IssueServer is a certificate for a service on this machine, by the name and the address under
// which tests reach it.
func IssueServer(a *pki.Authority) (pki.Pair, error) {
	pair, err := a.Issue(pki.Leaf{Name: "server", Hosts: []string{"localhost", loopback}})
	if err != nil {
		return pair, fmt.Errorf("for a service on loopback: %w", err)
	}
	return pair, nil
}

// StartSecureKafka starts a Kafka broker with a SASL_SSL listener and an
// authorizer that allows nothing unless an ACL does.
func (s *Services) StartSecureKafka(ctx context.Context, o KafkaSecurity) (*SecureKafka, error) {
	k, err := s.StartKafka(ctx, KafkaOptions{secure: &o})
	return &SecureKafka{Kafka: k}, err
}

// StartSecureRedis starts a Redis server that takes TLS from everybody and plain
// connections from its administrator.
func (s *Services) StartSecureRedis(ctx context.Context, o RedisSecurity) (*SecureRedis, error) {
	return add(s, "redis", func(folder string) (*SecureRedis, error) { return startSecureRedis(ctx, folder, o) })
}

// StartSecurePostgres starts a PostgreSQL server that takes TLS and a password
// from everybody and plain connections from its administrator and the owner.
func (s *Services) StartSecurePostgres(ctx context.Context, o PostgresSecurity, settings ...string) (*SecurePostgres, error) {
	binaries, err := postgresBinaries()
	if err != nil {
		return nil, unavailable("postgres", err)
	}
	return add(s, "postgres", func(folder string) (*SecurePostgres, error) {
		return startSecurePostgres(ctx, folder, binaries, o, settings)
	})
}

// tlsFiles are the files that a server reads its certificates from.
type tlsFiles struct{ cert, key, clientCA string }

// writeTLS puts certificates where a server of the account can read them. An
// authority for clients that is none leaves clientCA empty.
func writeTLS(folder string, user *account, pair pki.Pair, clientCA []byte) (tlsFiles, error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return tlsFiles{}, fmt.Errorf("making a folder for certificates: %w", err)
	}
	var f tlsFiles
	var err error
	if f.cert, f.key, err = pair.Write(folder, "server"); err != nil {
		return f, fmt.Errorf("for a server: %w", err)
	}
	if clientCA != nil {
		f.clientCA = filepath.Join(folder, "clients.crt")
		if err := pki.WriteFile(f.clientCA, clientCA); err != nil {
			return f, fmt.Errorf("for a server: %w", err)
		}
	}
	if err := user.own(folder); err != nil {
		return f, fmt.Errorf("giving certificates to the server's user: %w", err)
	}
	return f, nil
}
