//go:build tools

package integration

import (
	"slices"
	"testing"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/processor"
)

// TestLiteralTransactionalIDs: ACLs on exactly the sessions' IDs suffice, although they
// do not cover the ID that the ACL check tries first.
func TestLiteralTransactionalIDs(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 1})
	session := func(i int, o acl.Operation) acl.Entry {
		return acl.Entry{Resource: acl.TransactionalID, Name: acl.Named(processor.TransactionalID(b.group, 0, i)), Operation: o}
	}
	others := slices.DeleteFunc(b.namedRights(), func(e acl.Entry) bool { return e.Resource == acl.TransactionalID })
	b.allow(t, devservices.UserFilter, append(others, session(0, acl.Write), session(1, acl.Describe))...)
	b.requireFailure(t, nil, "lacks WRITE on transactional id")
	b.allow(t, devservices.UserFilter, session(1, acl.Write))
	f := b.start(t, 0)
	b.produce(t, orders("acme:edifact", 0, 5)...)
	b.check(t)
	f.term(t)
}
