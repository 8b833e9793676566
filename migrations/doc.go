// Package migrations embeds the ledger's schema and applies it: the numbered files
// in sql/ once each, then the functions in current/. Concurrent runs are safe: one
// migrates while the others wait.
//
// Migrations only go forward, and a program works only with its own schema version.
// Privileges are granted to the roles dedup_app and dedup_read if they exist; roles
// are never created here. current/README.md lists the SQL functions and
// explains how to change the schema.
package migrations
