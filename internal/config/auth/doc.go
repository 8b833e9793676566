// Package auth maps a bearer token or client certificate to a client with tenants and roles.
//
// The tokens file holds only token hashes and certificate common names. It is reloaded when it
// changes; an invalid file is logged and the previous tokens stay active. Without a file, the only
// token is the ledger's secret, which belongs to the client "local".
//
// An OpenID Connect provider can identify further users, by a signed bearer token or by a
// browser's sign-in. The tokens file then maps their groups and claims to tenants and roles.
package auth
