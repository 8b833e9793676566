// Package app constructs, starts and stops the program's parts. Only this package
// imports the ledger tiers; it holds no domain logic.
package app
