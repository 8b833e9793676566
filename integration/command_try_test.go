package integration

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
)

// recipe is a section of docs/engineer/add-a-topic.md.
type recipe struct {
	name, topic string
	flags       []string // of dedup init
	rule        string   // YAML of the flow's rule, or ""
	records     []*kgo.Record
	want        []string // verdict and destination of each record
}

var (
	recipeBlock  = regexp.MustCompile("(?s)```(\\w+)\n(.*?)```")
	recipeRecord = regexp.MustCompile(`(?m)^(\w+) +([\w-]+) +([^{]*)(\{.*)$`)
)

func readRecipes(t *testing.T) (recipes []*recipe) {
	t.Helper()
	page, err := os.ReadFile("../docs/engineer/add-a-topic.md")
	require.NoError(t, err)
	_, all, _ := strings.Cut(string(page), "\n## Recipes")
	for _, section := range strings.Split(all, "\n### ")[1:] {
		r := &recipe{}
		for _, block := range recipeBlock.FindAllStringSubmatch(section, -1) {
			switch text := block[2]; block[1] {
			case "sh":
				words := strings.Fields(text)
				require.Equal(t, []string{"dedup", "init"}, words[:2])
				r.name, r.flags = words[2], words[3:]
			case "yaml":
				r.rule = strings.TrimPrefix(text, "flows:\n")
			default:
				for _, m := range recipeRecord.FindAllStringSubmatch(text, -1) {
					r.want, r.records = append(r.want, m[1]+" "+m[2]), append(r.records, recordOfRecipe(t, m[3], m[4]))
				}
				require.Len(t, r.records, strings.Count(text, "\n"))
			}
		}
		recipes = append(recipes, r)
	}
	require.Len(t, recipes, 7)
	return recipes
}

// recordOfRecipe reads key=…, schema=… and headers before a value.
func recordOfRecipe(t *testing.T, attributes, value string) *kgo.Record {
	t.Helper()
	rec := &kgo.Record{Partition: 1, Key: []byte("cust-1"), Value: []byte(value)}
	for attribute := range strings.FieldsSeq(attributes) {
		switch name, text, _ := strings.Cut(attribute, "="); name {
		case "key":
			rec.Key = []byte(text)
		case "schema":
			var payment struct {
				ID    string
				Cents int64
			}
			require.NoError(t, json.Unmarshal([]byte(value), &payment))
			rec.Value = binary.AppendVarint([]byte{0, 0, 0, 0, text[0] - '0'}, int64(len(payment.ID))) // Avro's longs are zigzag varints too
			rec.Value = binary.AppendVarint(append(rec.Value, payment.ID...), payment.Cents)
		default:
			rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: name, Value: []byte(text)})
		}
	}
	return rec
}

// paymentRegistry serves two versions of the Avro recipe's schema.
func paymentRegistry(t *testing.T) (url string) {
	t.Helper()
	registry := srfake.New()
	t.Cleanup(registry.Close)
	for id := 1; id <= 2; id++ {
		registry.SeedSchema("payments-value", id, id, sr.Schema{Schema: fmt.Sprintf(
			`{"type":"record","name":"Payment","doc":"version %d","fields":[{"name":"id","type":"string"},{"name":"cents","type":"long"}]}`, id)})
	}
	return registry.URL()
}

func TestFirstRecipeForAnyTopic(t *testing.T) {
	t.Parallel()
	runRecipes(t, readRecipes(t)[:1])
}

// runRecipes uses one filter without Redis. The first recipe writes the file, and the others extend it.
func runRecipes(t *testing.T, recipes []*recipe) {
	t.Helper()
	b, flags := newPlainBundle(t)
	flags = append(flags, b.ownPattern())
	for _, r := range recipes {
		r.topic = b.plainTopic(t, r.name, nil, r.records...)
		if i := slices.Index(r.flags, "--schema-registry"); i >= 0 {
			r.flags[i+1] = paymentRegistry(t)
		}
		if r.rule != "" {
			text := b.configText(t)
			if !strings.Contains(text, "flows:") {
				text += "flows:\n"
			}
			rule := strings.Replace(r.rule, "default:"+r.name, "default:"+r.topic, 1)
			text = strings.Replace(text, "flows:\n", "flows:\n"+rule, 1)
			require.NoError(t, os.WriteFile(b.config, []byte(text), 0o600))
		}
		said := b.try(t, nil, slices.Concat([]string{"init", r.topic}, r.flags, flags)...)
		require.Zero(t, said.code, said.stderr+said.stdout)
		require.Contains(t, said.stderr, "oldest record of "+r.topic)
		require.NotContains(t, said.stderr, "does not exist", "of an earlier recipe's topic")
		flags = nil
	}
	f := b.start(t, 0)
	for _, r := range recipes {
		destinations := map[string]string{"clean." + r.topic: "clean", b.duplicates: "duplicates", b.deadLetter: "dead-letter"}
		outputs := b.awaitPlainOutputs(t, r.topic, len(r.records))
		for i, out := range outputs {
			require.Equal(t, r.want[i], out.status+" "+destinations[out.Topic], "%s, record %d", r.name, i)
			require.Equal(t, []any{r.records[i].Key, r.records[i].Value, r.records[i].Partition}, []any{out.Key, out.Value, out.Partition})
		}
		require.Equal(t, countStatuses(outputs), b.tryTopic(t, r.topic).Verdicts, r.name)
	}
	f.term(t)
}

//suite:full
func TestAllRecipesForAnyTopic(t *testing.T) {
	t.Parallel()
	runRecipes(t, readRecipes(t))
}

// plainOrders are originals, resends, changed copies, tombstones and records without an ID. Every
// kind of --id finds the ID. Copies share a partition, which fixes the original.
func plainOrders(n int) (records []*kgo.Record) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range n {
		number := rng.IntN(n / 2)
		id := fmt.Append(nil, "o-", number)
		rec := &kgo.Record{
			Partition: int32(number % 3), Key: id, Value: fmt.Appendf(nil, `{"id":%q,"total":%d}`, id, rng.IntN(8)/7),
			Headers: []kgo.RecordHeader{
				{Key: "Message-ID", Value: id}, {Key: "ce_id", Value: id}, {Key: "ce_source", Value: []byte("/shop")}, {Key: "ce_specversion", Value: []byte("1.0")},
			},
		}
		switch rng.IntN(20) {
		case 0:
			rec.Value = nil
		case 1:
			rec.Key, rec.Headers, rec.Value = nil, nil, []byte(" ")
		}
		records = append(records, rec)
	}
	return records
}

//suite:full
func TestTryAndTheFilterAgreeForEachKindOfKey(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"/id", "record-key", "header:message-id", "cloudevents", "content"} {
		t.Run(strings.TrimPrefix(key, "/"), func(t *testing.T) {
			t.Parallel()
			const n = 3000
			b, flags := newPlainBundle(t)
			topic := b.plainTopic(t, "orders", nil, plainOrders(n)...)
			b.openTransaction(t, topic, 0)(kgo.TryAbort)
			want := b.withoutConfiguration().tryTopic(t, topic, "--id", key, "--kafka", b.brokers[0]).Verdicts
			require.Positive(t, min(want["NEW"], want["SEEN"], want["INVALID"]))
			require.Equal(t, key != "content", want["DRIFT"] > 0)

			b.command(t, nil, slices.Concat([]string{"init", topic, "--id", key, "--accept", topic, b.ownPattern()}, flags)...)
			f := b.start(t, 0)
			require.Equal(t, want, countStatuses(b.awaitPlainOutputs(t, topic, n)))
			f.term(t)
		})
	}
}

//suite:full
func TestTryReadsARangeAndWritesNothing(t *testing.T) {
	t.Parallel()
	b, _ := newPlainBundle(t)
	bare, kafka := b.withoutConfiguration(), "--kafka="+b.brokers[0]
	missing := bare.try(t, nil, "try", b.id+".missing", kafka)
	require.Equal(t, 1, missing.code)
	require.Contains(t, missing.stderr, "does not exist")
	topic := b.plainTopic(t, "orders", nil)
	require.Contains(t, bare.command(t, nil, "try", topic, kafka), "no committed records")

	records := plainOrders(100)
	for _, rec := range records[:60] {
		rec.Timestamp = time.Now().Add(-48 * time.Hour)
	}
	b.sendPlain(t, topic, records...)
	defer b.openTransaction(t, topic, 0)(kgo.TryAbort)
	for flag, want := range map[string]int{"--limit=0": 100, "--limit=7": 7, "--since=1d": 40, "--since=2999-01-01": 0, "--since=1960-01-01": 100} {
		require.Equal(t, want, bare.tryTopic(t, topic, kafka, flag).Records, flag)
	}
	require.Contains(t, bare.command(t, nil, "try", topic, kafka), "--id /id")

	existing, err := b.admin.ListTopics(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{topic}, slices.DeleteFunc(existing.Names(), func(name string) bool { return !strings.Contains(name, b.id) }))
}

//suite:full
func TestTryUsesTheConfiguredLoginAndScopes(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	b.produce(t, order("acme:edifact", "1", 5), order("acme:edifact", "1", 5), order("beta:edifact", "1", 5))
	require.Equal(t, map[string]int{"NEW": 2, "SEEN": 1, "DRIFT": 0, "INVALID": 0}, b.tryTopic(t, b.raw[0]).Verdicts)
	require.Equal(t, 2, b.tryTopic(t, b.raw[0], "--id", "record-key").Verdicts["NEW"])
}

//suite:full
func TestTryAndInitRefuseAChangelogAndAWrongKey(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	topic := b.plainTopic(t, "customers", map[string]*string{"cleanup.policy": new("compact"), "retention.ms": new("-1")},
		&kgo.Record{Key: []byte("1"), Value: []byte(`{"id":1,"event":"e7"}`)})
	bare, kafka := b.withoutConfiguration(), "--kafka="+b.brokers[0]
	require.NotContains(t, bare.command(t, nil, "try", topic, kafka, "--id=/event"), "refused")
	for _, key := range []string{"record-key", "/id", "content"} {
		require.Contains(t, bare.command(t, nil, "try", topic, kafka, "--id="+key), "is compacted", key)
	}
	said := b.try(t, nil, slices.Concat([]string{"init", topic, "--id=/id", b.ownPattern()}, flags)...)
	require.Equal(t, 1, said.code, said.stderr)
	require.Contains(t, said.stderr, "repeats the record key")
	said = b.try(t, nil, slices.Concat([]string{"init", topic, "--id=/event", b.ownPattern()}, flags)...)
	require.Zero(t, said.code, said.stderr)
	require.Contains(t, said.stderr, "keeps every record for ever")

	other := b.plainTopic(t, "orders", nil, plainOrders(20)...)
	require.Contains(t, b.try(t, nil, "init", other).stderr, "give --id")
	require.Contains(t, b.try(t, nil, "init", other, "--id=/mistyped").stderr, "json.pointer_not_found")
}

//suite:full
func TestInitAddsATopicWithoutItsHistory(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	b.restricted = "" // the new topic has no ACLs
	b.writeConfig(t, setup{})
	f := b.start(t, 0)
	b.produce(t, order("acme:edifact", "1", 5))
	b.check(t)
	f.term(t)
	topic := b.plainTopic(t, "orders", nil, &kgo.Record{Value: []byte(`{"id":"history"}`)})

	said := b.try(t, nil, "init", topic, "--id=/id")
	require.Zero(t, said.code, said.stderr+said.stdout)
	require.NotContains(t, said.stderr+said.stdout, "dedup config activate")
	require.Regexp(t, `(?s)once the group is empty.*--reset-offsets.*dedup run`, said.stderr)
	written := b.configText(t)

	// What the printed kafka-consumer-groups.sh does.
	b.vacate(t)
	ends, err := b.admin.ListEndOffsets(t.Context(), topic)
	require.NoError(t, err)
	latest := kadm.Offsets{}
	ends.Each(func(end kadm.ListedOffset) { latest.AddOffset(topic, end.Partition, end.Offset, -1) })
	require.NoError(t, b.admin.CommitAllOffsets(t.Context(), b.group, latest))
	require.Contains(t, b.try(t, nil, "init", topic, "--id=/id").stderr, "will continue")
	require.Equal(t, written, b.configText(t))

	f = b.start(t, 0)
	b.sendPlain(t, topic, &kgo.Record{Value: []byte(`{"id":1}`)}, &kgo.Record{Value: []byte(`{"id":1}`)})
	b.produce(t, order("acme:edifact", "1", 5))
	require.Equal(t, map[string]int{"NEW": 1, "SEEN": 1, "DRIFT": 0, "INVALID": 0}, countStatuses(b.awaitPlainOutputs(t, topic, 2)))
	until(t, "the hub's resend is held", func(context.Context) (bool, error) { return len(b.committedIn(t, b.duplicates)) == 2, nil })
	f.term(t)

	omitted := topic + " is no longer filtered"
	b.writeConfig(t, setup{})
	b.command(t, nil, "config", "activate", "--accept", topic)
	require.NotContains(t, b.try(t, nil, "doctor").stdout, omitted, "no record waits")
	b.sendPlain(t, topic, &kgo.Record{Value: []byte(`{"id":2}`)})
	require.Contains(t, b.try(t, nil, "doctor").stdout, omitted)
}
