//go:build tools

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
)

func TestSendUsesTheConfiguredLogin(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 1})
	b.allow(t, devservices.UserFilter, b.filterRights()...)
	args := []string{"send", "../examples/inbox/1-invoice.edi", "--scope=acme:edi"}
	r := b.try(t, nil, args...)
	require.Equal(t, 1, r.code)
	require.Regexp(t, `(?i)lacks write.*kafka-acls`, r.stderr)

	write := acl.Entry{Resource: acl.Topic, Name: acl.Named(b.raw[0]), Operation: acl.Write}
	b.allow(t, devservices.UserFilter, write)
	b.allow(t, devservices.UserMaker, write)
	f := b.start(t, 0)
	require.Regexp(t, `^delivered +NEW `, b.command(t, nil, append(args, "--wait=2m")...))

	r = b.try(t, b.asMaker([]string{"topics", "ensure"}), args...)
	require.Zero(t, r.code, r.stderr)
	require.Regexp(t, `^sent `, r.stdout)
	require.Contains(t, r.stderr, "may not read")
	f.term(t)
}
