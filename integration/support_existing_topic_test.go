package integration

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"dedupledger/integration/invariants"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/topics"
)

const (
	decimalType = `{"type":"bytes","logicalType":"decimal","precision":20,"scale":2}`
	tagsField   = `{"name":"tags","type":{"type":"map","values":"string"}}`
	orderV1     = `{"type":"record","name":"Order","fields":[{"name":"id","type":["null","long"]},{"name":"total","type":` + decimalType + `},` + tagsField + `]}`
	orderV2     = `{"type":"record","name":"Order","fields":[` + tagsField + `,{"name":"note","type":["null","string"],"default":null},` +
		`{"name":"total","type":` + decimalType + `},{"name":"id","type":"long"}]}`
)

// Orders that Python's fastavro wrote with the schemas 1 (orderV1) and 2 (orderV2). As
// floating point numbers, their IDs and totals would all be equal.
const (
	avroOrder      = "000000000102828080808080802010112210f47de980bd04026102310262023200" // 2^53+1, 12345678901234567.01
	avroOrderV2    = "0000000002040262023202610231000010112210f47de980bd8280808080808020" // the same, its tags in another order
	avroOtherTotal = "000000000102828080808080802010112210f47de980be04026102310262023200" // one cent more
	avroOtherID    = "000000000102808080808080802010112210f47de980bd04026102310262023200" // 2^53
	avroNoID       = "000000000100026400"
)

// existing is a topic with the scope shop:orders beside a bundle's raw topic. The filter
// has a Schema Registry and no Redis.
type existing struct {
	*operated
	source, output string
	registry       *srfake.Registry
	registryDown   atomic.Bool
}

// withExistingTopic configures an unprepared bundle. settings are those of the source topic.
func withExistingTopic(t *testing.T, b *bundle, settings map[string]string) *existing {
	t.Helper()
	e := &existing{source: b.id + ".orders", output: "clean." + b.id + ".orders"}
	registry := srfake.New()
	e.registry = registry
	t.Cleanup(registry.Close)
	registry.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: orderV1})
	registry.SeedSchema("orders-value", 2, 2, sr.Schema{Schema: orderV2})
	registry.SeedSchema("other-value", 1, 3, sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message A {}`})
	registry.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		down := e.registryDown.Load()
		if down {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		return down
	})
	b.createTopic(t, e.source, settings)
	t.Cleanup(func() { _, _ = b.admin.DeleteTopics(context.WithoutCancel(t.Context()), e.source, e.output) })
	source := []acl.Name{acl.Named(e.source)}
	b.allow(t, devservices.UserMaker, acl.Ensure(source)...)
	b.allow(t, devservices.UserFilter, append(acl.Doctor(source), acl.Output(source[0])...)...) // a redrive writes to it
	b.letCompare(t)

	text, err := os.ReadFile(b.config)
	require.NoError(t, err)
	config := regexp.MustCompile(`(?m)^redis: .*$`).ReplaceAllLiteralString(string(text), "schema_registry: {url: '"+registry.URL()+"', unknown_wait: 2s}")
	config = strings.Replace(config, "topics:\n", "topics:\n  scopes: {"+e.source+": 'shop:orders'}\n", 1)
	require.NoError(t, os.WriteFile(b.config, []byte(config), 0o600))
	e.operated = operate(t, b, true)
	return e
}

// send produces records to the source topic and returns their addresses.
func (e *existing) send(t *testing.T, records ...*kgo.Record) (at []string) {
	t.Helper()
	for _, r := range records {
		r.Topic = e.source
	}
	require.NoError(t, e.client.ProduceSync(t.Context(), records...).FirstErr())
	for _, r := range records {
		at = append(at, fmt.Sprintf("%s/%d/%d", r.Topic, r.Partition, r.Offset))
	}
	return at
}

// verdicts waits for the outputs of the addresses, and returns "STATUS reason" of each. It
// fails if a record has two outputs.
func (e *existing) verdicts(t *testing.T, at ...string) (all []string) {
	t.Helper()
	until(t, "the outputs of the existing topic", func(ctx context.Context) (bool, error) {
		found := map[string]string{}
		for _, topic := range []string{e.output, e.duplicates, e.deadLetter} {
			records, err := invariants.ReadCommitted(ctx, e.brokers, e.admin, topic)
			if err != nil {
				return false, err
			}
			for _, r := range records {
				o, err := topics.ReadOutput(r)
				require.NoError(t, err)
				if !o.Released && o.ReplayID == "" {
					require.Empty(t, found[o.Origin.String()], "two outputs of %s", o.Origin)
					found[o.Origin.String()] = strings.TrimSpace(o.Verdict.String() + " " + o.Reason)
				}
			}
		}
		all = nil
		for _, address := range at {
			if found[address] == "" {
				return false, nil
			}
			all = append(all, found[address])
		}
		return true, nil
	})
	return all
}

// counted returns the hourly counts of shop:orders, as "INVALID 1, NEW 2".
func (e *existing) counted(t *testing.T) string {
	t.Helper()
	return ask[string](t, e.bundle, `select string_agg(status || ' ' || n, ', ' order by status)
		from (select status, sum(count) n from dedup_hour where scope = 'shop:orders' group by 1) x`)
}

func (b *bundle) setting(t *testing.T, topic, name string) string {
	t.Helper()
	all, err := b.admin.DescribeTopicConfigs(t.Context(), topic)
	require.NoError(t, err)
	configs := all[0].Configs
	return configs[slices.IndexFunc(configs, func(c kadm.Config) bool { return c.Key == name })].MaybeValue()
}
