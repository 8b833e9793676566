// Package clients turns the configuration into client options and explains
// connection errors. It is separate from connect, which config imports.
package clients
