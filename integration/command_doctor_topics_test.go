package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/rig"
)

//suite:full
func TestDoctorKnowsAListedTopic(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Hub: true, Partitions: 1, Flows: `- {match: "acme:sftp", on_missing_key: invalid}`})
	topic := b.raw[0]
	listed := "DEDUP_TOPICS_IDS=" + topic + "=/messageId"
	doctor := func(env ...string) string { return b.try(t, append(env, listed), "doctor").stdout }

	f := b.start(t, 0, oneSession, listed)
	b.sendPlain(t, topic, inField("acme:orders", 1, 5))
	b.awaitSQL(t, `select exists (select from dedup_position where not intake and w_offset > 0)`)
	f.term(t)

	said := doctor()
	require.Regexp(t, `ok +ids +`+topic+`: ID from /messageId; .*`+b.clean[0], said)
	require.NotRegexp(t, `bank account|\b180d|has gone to|not obeyed`, said)

	require.Regexp(t, `warn +topics +`+topic+` has gone to `+b.clean[0]+`.* moved\.`, doctor("DEDUP_TOPICS_CLEAN=moved.$1"))

	// Its outputs must not come before its ID.
	unlisted := rig.ID(b.id).Raw("new")
	b.createTopic(t, unlisted, nil)
	b.raw = append(b.raw, unlisted)
	b.clean = append(b.clean, rig.ID(b.id).Clean("new"))
	require.Contains(t, doctor(), "dedup init "+unlisted+" --id X")

	// As an earlier release has activated them.
	b.asOwner(t, `update dedup_meta set rules = rules #- '{0,file,obeysInvalid}'`)
	require.Regexp(t, `warn +rules +on_missing_key: invalid for acme:sftp .*not obeyed.*\n.*dedup config activate`, doctor())
}
