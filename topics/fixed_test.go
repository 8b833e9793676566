package topics_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/decode"
	"dedupledger/topics"
)

func fixedRouter(t *testing.T, change func(*topics.Names), all bool, listed map[string]string) (*topics.Router, error) {
	t.Helper()
	n := topics.Names{Raw: `^raw-ingest\.(.+)$`, Operator: "dedup-operator", Clean: "clean.$1", Duplicates: "duplicates", DeadLetter: "dead-letter"}
	if change != nil {
		change(&n)
	}
	r, err := topics.New(n)
	require.NoError(t, err)
	return r.WithFixedScopes(all, listed)
}

func TestFixedScopesChangeARouteThatWasUsedBefore(t *testing.T) {
	t.Parallel()
	const raw = "raw-ingest.orders"
	plain, err := fixedRouter(t, nil, false, nil)
	require.NoError(t, err)
	before, err := plain.Route(raw)
	require.NoError(t, err)

	fixed, err := plain.WithFixedScopes(false, map[string]string{raw: "shop:orders"})
	require.NoError(t, err)
	after, err := fixed.Route(raw)
	require.NoError(t, err)
	require.Zero(t, before.Scope)
	require.Equal(t, topics.Scope{Tenant: "shop", Flow: "orders"}, after.Scope)
}

func TestListedTopicsStandBesideTheRawPattern(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("o", 249)
	r, err := fixedRouter(t, func(n *topics.Names) { n.Duplicates = "duplicates.{tenant}" }, false,
		map[string]string{"shop.orders": "shop:orders", long: "shop:long"})
	require.NoError(t, err)

	route, err := r.Route("shop.orders")
	require.NoError(t, err)
	require.Equal(t, topics.Scope{Tenant: "shop", Flow: "orders"}, route.Scope)
	require.Equal(t, []string{"clean.shop.orders", "duplicates.shop", "dead-letter"}, route.Known())
	require.False(t, route.PerScope(), "all outputs of one scope are known")

	route, err = r.Route(long)
	require.NoError(t, err)
	require.Equal(t, topics.CleanName(long), route.Clean)
	require.Equal(t, topics.KindClean, r.Kind(route.Clean))

	route, err = r.Route("raw-ingest.as2")
	require.NoError(t, err)
	require.False(t, route.Fixed())

	subscription := regexp.MustCompile(r.Pattern())
	for topic, raw := range map[string]bool{"shop.orders": true, long: true, "raw-ingest.x": true, "shop-orders": false, "clean.shop.orders": false} {
		require.Equal(t, raw, r.IsRaw(topic), topic)
		require.Equal(t, raw, subscription.MatchString(topic), topic)
	}
}

func TestATopicsNameIsItsScope(t *testing.T) {
	t.Parallel()
	r, err := fixedRouter(t, func(n *topics.Names) { n.Raw = `^(orders.*)$` }, true, nil)
	require.NoError(t, err)
	long := "orders" + strings.Repeat("x", 100)
	for topic, want := range map[string]string{"orders": "default:orders", long + "1": "default:ordersxxxxxxxxxxxxxxxxxxxxx-5bbe9dde0f26"} {
		route, err := r.Route(topic)
		require.NoError(t, err)
		require.Equal(t, want, route.Scope.String())
		require.Equal(t, "clean."+topic, route.Clean)
	}
	require.NotEqual(t, topics.TopicScope(long+"1"), topics.TopicScope(long+"2"))

	r, err = fixedRouter(t, func(n *topics.Names) { n.TenantFromTopic = `^raw-ingest\.([^.]+)\.` }, true, nil)
	require.NoError(t, err)
	scope, _ := r.FixedScope("raw-ingest.acme.x")
	require.Equal(t, "acme:raw-ingest.acme.x", scope.String())
}

func TestAListedTopicIsNeverAnOutput(t *testing.T) {
	t.Parallel()
	for topic, scope := range map[string]string{
		"clean.orders": "a:b", "duplicates": "a:b", "dead-letter": "a:b", "dedup-operator": "a:b", "no name": "a:b", "orders": "orders",
	} {
		_, err := fixedRouter(t, nil, false, map[string]string{topic: scope})
		require.ErrorContains(t, err, "topics.scopes", topic)
	}
	narrow := func(n *topics.Names) { n.Raw, n.Duplicates = `^raw\.([0-9])$`, "duplicates.$1" }
	for _, output := range []string{"clean.orders", "duplicates.orders"} {
		_, err := fixedRouter(t, narrow, false, map[string]string{"orders": "a:b", output: "a:c"})
		require.ErrorContains(t, err, "filtered again", output)
	}
}

func TestTheScopeFromTheTopicHasNoOtherSource(t *testing.T) {
	t.Parallel()
	_, err := decode.NewInput([]string{topics.ScopeFromKey, topics.ScopeFromTopic}, nil)
	require.ErrorContains(t, err, "topics.scopes")
	in, err := decode.NewInput([]string{topics.ScopeFromTopic}, nil)
	require.NoError(t, err)
	require.Nil(t, in.Scope(&kgo.Record{Key: []byte("a:b")}))
}
