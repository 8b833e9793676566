// Package connect secures connections to Kafka, Redis and PostgreSQL and explains why
// one was refused. Passwords and certificates are read for each connection, so
// rotating them needs no restart.
package connect
