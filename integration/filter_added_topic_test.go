package integration

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// configWith is the bundle's configuration in another file, with these flows and entries of
// topics.scopes.
func (b *bundle) configWith(t *testing.T, file, flows string, scopes ...string) *bundle {
	t.Helper()
	text, _, _ := strings.Cut(b.configText(t), "flows:")
	text = strings.Replace(text, "topics:\n", "topics:\n  scopes: {"+strings.Join(scopes, ", ")+"}\n", 1)
	path := filepath.Join(b.dir, file)
	require.NoError(t, os.WriteFile(path, []byte(text+"flows:\n"+flows), 0o600))
	return &bundle{config: path, dir: b.dir, db: b.db}
}

// newOpenHub returns a bundle whose filter needs no ACLs for further topics.
func newOpenHub(t *testing.T) *bundle {
	t.Helper()
	b := newBundle(t, setup{Partitions: 2})
	b.restricted = ""
	b.writeConfig(t, setup{})
	return b
}

// addOrders creates a topic with its output, and returns a configuration that filters it too.
func (b *bundle) addOrders(t *testing.T) (topic string, with *bundle) {
	t.Helper()
	topic = b.plainTopic(t, "orders", nil)
	with = b.configWith(t, "orders.yaml", "  - {match: 'shop:orders', extractors: [json], json_pointers: [/id]}\n", topic+": 'shop:orders'")
	with.command(t, nil, "topics", "ensure", topic)
	return topic, with
}

func orderWithID(id int) *kgo.Record { return &kgo.Record{Value: fmt.Appendf(nil, `{"id":%d}`, id)} }

func (b *bundle) requireFiltered(t *testing.T, topic string, accepted, seen int) {
	t.Helper()
	want := map[string]int{"NEW": accepted, "SEEN": seen, "DRIFT": 0, "INVALID": 0}
	require.Equal(t, want, countStatuses(b.awaitPlainOutputs(t, topic, accepted+seen)))
}

func (b *bundle) awaitDuplicates(t *testing.T, n int) {
	t.Helper()
	until(t, fmt.Sprint(n, " duplicates"), func(context.Context) (bool, error) { return len(b.committedIn(t, b.duplicates)) == n, nil })
}

func TestAnAddedTopicNeedsNoActivation(t *testing.T) {
	t.Parallel()
	b := newOpenHub(t)
	old := b.start(t, 0, oneSession)
	b.produce(t, order("acme:edi", "1", 5))
	b.awaitOutputs(t)

	topic, with := b.addOrders(t)
	updated := with.start(t, 1, oneSession, "DEDUP_PROCESSOR_STATIC_MEMBERSHIP=false")
	b.sendPlain(t, topic, orderWithID(1), orderWithID(1))
	b.requireFiltered(t, topic, 1, 1)
	updated.term(t)

	t.Log("the old process goes on, and gives the new scope the active rules' keys")
	b.produce(t, order("acme:edi", "1", 5), message{Key: "shop:orders", Value: orderWithID(1).Value})
	b.awaitDuplicates(t, 3)
	require.Len(t, b.committedIn(t, b.clean[0]), 1)
	require.NotContains(t, old.child.Log(), "stopping the filter")
	old.term(t)

	t.Log("a rollback needs no activation either")
	b.start(t, 0, oneSession).term(t)
	require.Equal(t, int64(1), ask[int64](t, b, `select count(*) from dedup_action where kind = 'config.activate'`))

	t.Log("another key for the topic does")
	rekeyed := b.configWith(t, "rekeyed.yaml", "  - {match: 'shop:orders', extractors: [content]}\n", topic+": 'shop:orders'")
	edited := rekeyed.start(t, 0, oneSession)
	edited.awaitLog(t, "is not the activated one")
	edited.term(t)
	require.Equal(t, int64(1), ask[int64](t, b, `select count(*) from dedup_action where kind = 'config.activate'`))
}

func TestANewTopicWithoutItsOutputLeavesTheFilterReady(t *testing.T) {
	t.Parallel()
	b := newOpenHub(t)
	f := b.start(t, 0, oneSession)
	f.term(t)
	stray := b.raw[0] + "-stray"
	b.createTopic(t, stray, nil)
	b.raw = append(b.raw, stray)
	f = b.launch(t, 0, oneSession)
	f.awaitReadyBeside(t, `"held":[{"partition":"`+stray)
	f.term(t)
}

// awaitReadyBeside waits until the filter is ready although /readyz reports a fault.
func (f *filter) awaitReadyBeside(t *testing.T, fault string) (said string) {
	t.Helper()
	until(t, "the filter is ready and says "+fault, func(ctx context.Context) (bool, error) {
		var code int
		code, said, _ = f.get(ctx, "/readyz")
		return code == http.StatusOK && strings.Contains(said, fault), nil
	})
	return said
}
