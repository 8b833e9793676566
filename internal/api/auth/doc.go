// Package auth tells who calls the API: it reads the tokens file, finds the
// client behind a bearer token or a client certificate, and says which tenants
// and roles that client has.
//
// The file holds no secret: of a bearer token it has the SHA-256, of a
// certificate the common name. It is read again when it changes, so tokens are
// rotated and taken away without a restart; a new file with a mistake in it is
// reported, and the one before stays in force. Without a tokens file only who
// calls over loopback is served, as the client "local".
package auth
