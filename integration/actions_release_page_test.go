package integration

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// The sender asks the ledger about all these records at once. An older version must not follow a newer one, but it
// may go if the newer one has failed.
//
//suite:full
func TestVersionsOfOneMessageInOnePageAreReleasedAsIfOneByOne(t *testing.T) {
	t.Parallel()
	b, _ := bundleOnOwnPostgres(t, setup{Partitions: 1, NoTopics: true})
	o := operate(t, b, true)
	o.f = o.start(t, 0)
	at := o.feed(t, slices.Concat(
		versions("acme:x", "ordered", "a1", "a2", "a3"),
		versions("acme:x", "failing", "b1", "b2", "b3"),
		versions("acme:x", "reversed", "c1", "c2", "c3"))...)
	a2 := at[1]
	a3 := at[2]
	b2 := at[4]
	b3 := at[5]
	c2 := at[7]
	c3 := at[8]

	o.asOwner(t, `insert into dedup_lease values ('infinity', gen_random_uuid(), 'operator')`)
	request := o.launchAction(t, "release", a2.String(), a3.String(), b3.String(), b2.String(), c3.String(), c2.String())
	o.awaitSQL(t, `select count(*) = 6 from dedup_resend`)
	o.asOwner(t, fmt.Sprintf(`update dedup_resend set doc = doc || '{"expectState": "dismissed"}' where doc->>'place' = '%s'`, b3))
	o.asOwner(t, `delete from dedup_lease`)
	code, log := request.ends(t)
	require.Equal(t, 1, code, log)

	o.awaitSQL(t, `select not exists (select from dedup_resend where state = 'queued' or state = 'sent' and not reviewed)`)
	require.Equal(t, "a1 b1 c1 a2 a3 b2 c3", o.cleanValues(t))
	require.ElementsMatch(t, []string{b3.String(), c2.String()}, o.openItems(t))
}
