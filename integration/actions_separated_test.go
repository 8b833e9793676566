package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
)

//suite:full
func TestActionsNameWhatASeparationHasLeft(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0)
	old := o.feed(t, versions("default:shop", "k", "a", "b")...)
	o.feed(t, versions("acme:shop", "k", "c", "d")...)
	o.asOwner(t, `insert into dedup_action (actor, kind, scope, place, reason) values ('test', '`+state.KindSeparate+`', 'acme:shop', 'default:shop', 'r')`)

	release := []string{"release", "--reason-code", review.Changed, "--tenant", "acme", "--account-confirmed"}
	o.refused(t, "left open in default:shop: 1", "dismiss", "--tenant", "acme", "--dry-run")
	o.refused(t, "left open in default:shop: 1", release...)
	require.Equal(t, "a c d", o.cleanValues(t))
	require.Zero(t, o.act(t, "dismiss", old[1].String()).code)
	require.Zero(t, o.act(t, release...).code)

	_, err := o.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "retention.ms", Value: new("7776000000")}}, o.clean[0])
	require.NoError(t, err)
	owner := []string{"DEDUP_POSTGRES_URL=" + o.db.OwnerURL}
	erase := func(tenant string) result {
		return o.try(t, owner, "tenant", "erase", tenant, "--live", "--reason", "r")
	}
	first := erase("acme")
	require.Equal(t, 1, first.code)
	require.Contains(t, first.stderr, "default:shop")
	require.Contains(t, first.stdout, "clean 90d")

	o.feed(t, versions("default:payments", "p", "e")...)
	for _, flags := range [][]string{nil, {"--dry-run"}} {
		asked := o.try(t, owner, append([]string{"tenant", "erase", "default", "--reason", "r"}, flags...)...)
		require.Contains(t, asked.stderr, "default:payments", "it would erase another topic's keys too")
	}
	require.Zero(t, erase("default").code)
	require.Zero(t, erase("acme").code)
}
