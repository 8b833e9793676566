package clients

import (
	"dedupledger/internal/base/connect"
	"dedupledger/internal/config"
)

// PostgresAddr returns the server's address for messages, without credentials.
func PostgresAddr(p config.Postgres) string {
	if u, err := connect.ParsePostgresURL(p.URL.Reveal()); err == nil && u.Host != "" {
		return u.Host
	}
	return "postgres.url"
}
