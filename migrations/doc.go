// Package migrations embeds the ledger's schema as numbered SQL files and applies
// them. Concurrent runs are safe: one migrates while the others wait.
//
// Migrations only go forward, and the last release keeps running after each.
// Privileges are granted to the roles dedup_app and dedup_read if they exist; roles
// are never created here. current/README.md lists the live SQL functions and
// explains how to add a migration.
package migrations
