//go:build tools

package integration

import (
	"context"
	"strings"
	"testing"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
)

// TestRightsOfServe: with READ on a topic and nothing else its records are read, and
// without it the log has the line that grants it.
func TestRightsOfServe(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 1})
	who := []string{
		"DEDUP_KAFKA_SASL_USERNAME=" + devservices.UserFilter,
		"DEDUP_KAFKA_SASL_PASSWORD=" + devservices.RestrictedPassword(devservices.UserFilter), b.reading(),
	}
	f := b.serve(t, who...)
	b.produce(t, order("acme:edifact", "1", 5))
	says := func(word string) {
		until(t, word, func(context.Context) (bool, error) { // brokers learn of rights a moment later
			r := b.try(t, []string{"DEDUP_SERVER=" + f.url}, "dismiss", b.clean[0]+"/0/0", "--reason", "INC-88")
			return strings.Contains(r.stdout, word), nil
		})
	}
	says("may not read this topic")
	read := acl.Serve([]acl.Name{acl.Named(b.clean[0])})
	f.awaitLog(t, "grant: "+acl.Principal{Name: "User:filter", Bootstrap: b.entry()}.Commands(read)[0])
	b.allow(t, devservices.UserFilter, read...)
	says("there is no record yet")
}
