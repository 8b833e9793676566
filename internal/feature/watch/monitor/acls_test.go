package monitor

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/acl"
)

// An ACL missing only on one tenant's topic does not fail the start.
func TestWhatEndsAStart(t *testing.T) {
	t.Parallel()
	r := &ACLChecker{scopes: map[string]bool{"duplicates.acme": true}}
	write := func(topic string) acl.Entry { return acl.Output(acl.Named(topic))[1] }
	lacks := func(rights ...acl.Entry) error { return &acl.MissingError{Rights: rights} }
	other := errors.New("no broker answers")
	require.NoError(t, r.Fatal(nil))
	require.NoError(t, r.Fatal(lacks(write("duplicates.acme"))))
	for _, err := range []error{other, lacks(write("clean.as2"), write("duplicates.acme")), lacks(acl.Member("duplicates.acme")[0])} {
		require.Equal(t, err, r.Fatal(err))
	}
}
