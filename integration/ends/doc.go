// Package ends tests outbox and inbox together with the built program.
package ends
