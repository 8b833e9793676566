//go:build tools

package integration
