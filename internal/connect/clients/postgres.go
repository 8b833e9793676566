package clients

import (
	"dedupledger/internal/config"
	"dedupledger/internal/connect"
)

// PostgresAddr returns the server's address for messages, without credentials.
func PostgresAddr(p config.Postgres) string {
	if u, err := connect.ParsePostgresURL(p.URL.Reveal()); err == nil && u.Host != "" {
		return u.Host
	}
	return "postgres.url"
}
