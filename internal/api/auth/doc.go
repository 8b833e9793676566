// Package auth maps a bearer token or client certificate to a client with tenants and roles.
//
// The tokens file holds only token hashes and certificate common names. It is reloaded when it
// changes; an invalid file is logged and the previous tokens stay active. Without a file, only
// loopback requests are accepted, as the client "local".
package auth
