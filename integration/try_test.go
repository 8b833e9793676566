package integration

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
)

// recipe is a section of docs/any-topic.md.
type recipe struct {
	name, topic string
	flags       []string // of dedup init
	rule        string   // YAML that replaces the written rule, or ""
	records     []*kgo.Record
	want        []string // verdict and destination of each record
}

var (
	recipeBlock  = regexp.MustCompile("(?s)```(\\w+)\n(.*?)```")
	recipeRecord = regexp.MustCompile(`(?m)^(\w+) +([\w-]+) +([^{]*)(\{.*)$`)
)

func readRecipes(t *testing.T) (recipes []*recipe) {
	t.Helper()
	page, err := os.ReadFile("../docs/any-topic.md")
	require.NoError(t, err)
	for _, section := range strings.Split(string(page), "\n### ")[1:] {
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
	require.Len(t, recipes, 6)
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
	for _, r := range recipes {
		r.topic = b.plainTopic(t, r.name, nil, r.records...)
		if i := slices.Index(r.flags, "--schema-registry"); i >= 0 {
			r.flags[i+1] = paymentRegistry(t)
		}
		said := b.try(t, nil, slices.Concat([]string{"init", r.topic}, r.flags, flags)...)
		require.Zero(t, said.code, said.stderr+said.stdout)
		require.Contains(t, said.stderr, "oldest record of "+r.topic)
		flags = nil
		if r.rule != "" {
			written := regexp.MustCompile(`(?m)^  - \{match: .?default:` + r.topic + `.*\n`)
			require.Regexp(t, written, b.configText(t))
			text := written.ReplaceAllLiteralString(b.configText(t), strings.Replace(r.rule, "default:"+r.name, "default:"+r.topic, 1))
			require.NoError(t, os.WriteFile(b.config, []byte(text), 0o600))
		}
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
