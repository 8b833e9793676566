package integration

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

func TestKeysClosedWithoutRedisAreNotAnsweredFromIt(t *testing.T) {
	t.Parallel()
	o := &operated{bundle: newBundle(t, setup{NoTopics: true})}
	cached := o.serve(t, patientRedis)
	check := func(scope, key string) answered { return cached.check(t, "", scope, key, strings.Repeat("a", 64)) }
	awaitAnswerBy := func(tier, scope, key string) {
		until(t, tier+" answers", func(context.Context) (bool, error) { return check(scope, key).body["answeredBy"] == tier, nil })
	}
	for _, scope := range []string{"acme:api", "gone:api", "other:api"} {
		awaitAnswerBy("hot", scope, "k")
	}
	cached.term(t)

	o.f = o.serve(t, withoutRedis()...)
	require.Equal(t, client.StateReopened, actDone[client.Reopening](t, o, "reopen", "acme:api", "k").State)
	o.f.term(t)
	o.command(t, nil, "warm")
	cached = o.serve(t, patientRedis)
	require.Equal(t, "NEW", check("acme:api", "k").verdict())
	awaitAnswerBy("hot", "acme:api", "k") // the next row is cached again
	awaitAnswerBy("hot", "other:api", "k")

	o.command(t, withoutRedis("DEDUP_POSTGRES_URL="+o.db.OwnerURL), "tenant", "erase", "gone", "--live", "--reason", "contract ended")
	until(t, "the running process notices the erasure", func(context.Context) (bool, error) {
		return check("gone:api", "k").verdict() == "NEW", nil
	})
}
