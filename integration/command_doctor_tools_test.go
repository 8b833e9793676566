//go:build tools

package integration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
)

// TestDoctorTellsTopicAndRight: an output that takes only small records, and a
// transactional id that may not be used.
func TestDoctorTellsTopicAndRight(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 1})
	withOperatorTopic(t, b).grant(t) // for the test transaction
	b.ensureTopics(t)
	small := []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "max.message.bytes", Value: new("1048588")}}
	altered, err := b.admin.AlterTopicConfigs(t.Context(), small, b.clean[0])
	require.NoError(t, err)
	require.NoError(t, altered[0].Err)
	b.allow(t, devservices.UserFilter, b.namedRights()...)
	b.letCompare(t)
	write := acl.Member(b.group)[1]
	b.revoke(t, write)
	until(t, "the right is gone", func(context.Context) (bool, error) { // brokers learn of it a moment later
		return b.try(t, nil, "doctor", "--acls").code == 1, nil
	})
	said := b.doctor(t, 1)
	requireFindings(t, said,
		"FAIL topics "+b.clean[0]+" max.message.bytes 1048588 < max_record_bytes 33554432 + 65536: large messages would go to dead-letter",
		"repair: kafka-configs.sh --bootstrap-server "+b.entry()+" --alter --entity-type topics --entity-name "+b.clean[0]+" --add-config max.message.bytes=33619968",
		"FAIL acl WRITE on transactional id "+b.group+"-* missing", "repair: dedup doctor --acls",
		"FAIL kafka transactions do not work", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "3 failures")
	grants := b.doctor(t, 1, "--acls")
	require.Equal(t, acl.Principal{Name: "User:filter", Bootstrap: b.entry()}.Commands(acl.List{write})[0]+"\n", grants)
	b.apply(t, grants)
	until(t, "the line grants it", func(context.Context) (bool, error) {
		r := b.try(t, nil, "doctor", "--acls")
		return r.code == 0 && r.stdout == "", nil
	})
	require.NotContains(t, b.doctor(t, 1), "FAIL  acl")
}
