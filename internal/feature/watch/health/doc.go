// Package health tracks whether the process can take work: /readyz, the retries at
// startup, request draining, and the client behind `dedup healthcheck`.
package health
