// Package register is the registration path of the HTTP API: Redis answers the
// duplicates it knows, and all other requests are batched into PostgreSQL.
package register
