// Package api serves the HTTP API that openapi.json describes. The wire types are in package
// client; errors are RFC 9457 problem details.
//
// Each request gets an X-Request-Id and is checked for credentials (401), role (403), rate
// (429), size (413) and tenant (403) before any lookup. A ledger failure is never a verdict:
// it gives 503, and the caller retries with the same attempt.
package api
