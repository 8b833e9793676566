// Package base is the lowest layer. Its packages know nothing of records or keys: pauses, settings,
// connections, credentials, tables and safe text. They import no other layer.
//
// Read wait/wait.go first.
package base
