package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/rig"
)

//suite:full
func TestDoctorAndTheLogWarnOfOneIDOnTwoTopics(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Topics: []string{"billing", "shipping"}, Flows: `- {match: "acme:{web,app}", namespace: shop}`})
	billing := b.raw[0]
	shipping := b.raw[1]
	f := b.start(t, 0, oneSession)
	send := func(topic, scope string, id, decided int) {
		b.sendPlain(t, topic, inHeader(scope, "dedup-key", id, 5))
		b.awaitSQL(t, `select (select count(*) from dedup_ledger) + (select count(*) from dedup_sighting) = $1`, decided)
	}

	// A resend on its own topic, and flows that are meant to share their keys.
	send(billing, "acme:orders", 1, 1)
	send(billing, "acme:orders", 1, 2)
	send(billing, "acme:web", 2, 3)
	send(shipping, "acme:app", 2, 4)
	require.NotContains(t, b.try(t, nil, "doctor").stdout, "had their IDs first")

	send(shipping, "acme:orders", 1, 5)
	require.Regexp(t, `warn +records +`+shipping+`: .*`+billing+` had their IDs first.*`+b.clean[0]+`.*`+b.clean[1], b.try(t, nil, "doctor").stdout)

	f.term(t)
	f = b.start(t, 0, oneSession) // it looks at once, and then only each minute
	f.awaitLog(t, billing+" had their IDs first")
	f.term(t)
}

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
