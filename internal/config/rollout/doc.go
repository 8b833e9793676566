// Package rollout keeps all processes of a ledger on one set of key rules. Two sets
// could derive two keys from one message, which would then be NEW twice.
package rollout
