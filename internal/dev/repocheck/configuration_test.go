package repocheck

import (
	"encoding/pem"
	"flag"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
)

var rewrite = flag.Bool("rewrite", false, "write what is made from the source anew")

// configurationKeys are the paths of all keys but flows.
func configurationKeys(t *testing.T) (keys []string) {
	t.Helper()
	for _, k := range config.Keys() {
		keys = append(keys, k.Path)
	}
	require.Greater(t, len(keys), 90)
	return keys
}

// variable is the environment variable of a key.
func variable(key string) string {
	return "DEDUP_" + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
}

var configKey = regexp.MustCompile(`(?:^|[^\w./-])((?:log|http|kafka|topics|processor|redis|postgres|months|archive|sightings|duplicates|metrics|otel)(?:\.[a-z0-9_]+)+)`)

// TestConfigurationKeys: each key that a document names exists.
func TestConfigurationKeys(t *testing.T) {
	t.Parallel()
	known := configurationKeys(t)
	check(t, func(span string) string { return wrongKey(known, span) })
	require.NotEmpty(t, wrongKey(known, "postgres.uri"))
	require.Empty(t, wrongKey(known, "postgres.url: x"))
}

func wrongKey(known []string, span string) string {
	for _, m := range configKey.FindAllStringSubmatch(span, -1) {
		if !slices.Contains(known, m[1]) && !ownFile.MatchString(m[1]) {
			return "no key " + m[1]
		}
	}
	return ""
}

const settingsPage = "docs/reference/settings.md"

// TestConfigurationPage: the settings reference is what internal/config makes of its keys.
// None is missing, and path, default and meaning are the same.
func TestConfigurationPage(t *testing.T) {
	t.Parallel()
	made, shown := settingsReference(config.Keys())
	for _, k := range config.Keys() {
		require.Equal(t, 1, shown[k.Path], "%s: which of settingsSections takes it?", k.Path)
	}
	requireMade(t, settingsPage, made)
}

// TestConfigurationPageBites is the negative control: a key, a default or a
// meaning that changed is seen.
func TestConfigurationPageBites(t *testing.T) {
	t.Parallel()
	unchanged, _ := settingsReference(config.Keys())
	for _, change := range []func(*config.Key){
		func(k *config.Key) { k.Path += "_2" },
		func(k *config.Key) { k.Default.Text = "41" },
		func(k *config.Key) { k.Meaning = "other" },
		func(k *config.Key) { k.Required = true },
	} {
		keys := config.Keys()
		change(&keys[slices.IndexFunc(keys, func(k config.Key) bool { return k.Path == "kafka.group" })])
		made, _ := settingsReference(keys)
		require.NotEqual(t, unchanged, made)
	}
}

// requireMade compares a file of the tree with what it is made from.
func requireMade(t *testing.T, name, want string) {
	t.Helper()
	path := filepath.Join(root, name)
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(want), 0o600))
	}
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	if string(text) != want { // git diff shows the difference better
		t.Fatalf("%s is not what its source says; write it anew with: %s", name, rewriteCommand)
	}
}

// settingsSections are the headings of the reference, each with the first parts of its keys.
var settingsSections = [][2]string{
	{"General", "preset channels formats separate_flows log http"},
	{"Kafka", "kafka"},
	{"Topics", "topics schema_registry"},
	{"Processor", "processor"},
	{"Redis", "redis"},
	{"PostgreSQL and the ledger", "postgres months sightings duplicates archive metrics builtin_rules"},
	{"Tracing", "otel"},
}

// settingsReference returns the page, and how often each key is on it.
func settingsReference(keys []config.Key) (made string, shown map[string]int) {
	var page strings.Builder
	page.WriteString(generatedHead("Settings", "`internal/config`") +
		"[Configuration](../engineer/write-settings-and-rules.md) says how to write them, and [another page](flows.md) lists those under `flows`. Most installations set only these twenty: `" +
		strings.Join(commonKeys, "`, `") + "`.\n\n" +
		"A setting marked *Tuning* has a default that suits most installations. Change it only for a measured reason, or when `dedup doctor` or the runbook says so.\n")
	shown = map[string]int{}
	for _, s := range settingsSections {
		page.WriteString("\n## " + s[0] + "\n\n| key | default | meaning |\n| --- | --- | --- |\n")
		for _, k := range keys {
			if section, _, _ := strings.Cut(k.Path, "."); slices.Contains(strings.Fields(s[1]), section) {
				shown[k.Path]++
				page.WriteString(link.ReplaceAllString(row(k), "](../$1)")) // a meaning links from docs
			}
		}
	}
	return page.String(), shown
}

func row(k config.Key) string {
	standard := " "
	switch {
	case k.Required:
		standard = " must be set "
	case defaultText(k) != "":
		standard = " `" + defaultText(k) + "` "
	}
	if isTuning(k.Path) {
		k.Meaning = "*Tuning.* " + k.Meaning
	}
	return "| `" + k.Path + "` |" + standard + "| " + k.Meaning + " |\n"
}

func defaultText(k config.Key) string {
	switch {
	case k.Default.Shape == setting.List && len(k.Default.Items) > 0:
		return "[" + strings.Join(k.Default.Items, ", ") + "]"
	case k.Default.Shape == setting.Map:
		return "{}"
	}
	return k.Default.Text
}

// TestConfigurationExamples: each YAML block of a document is a configuration
// without a fault.
func TestConfigurationExamples(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(secret, []byte("x\n"), 0o600))
	authority := filepath.Join(t.TempDir(), "ca.crt")
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	require.NoError(t, os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	files := strings.NewReplacer("/etc/dedup/kafka-ca.crt", authority, "/etc/dedup/redis-ca.crt", authority, "/etc/dedup/postgres-ca.crt", authority)
	examples := 0
	for _, d := range documents(t) {
		var block []string
		for i, l := range d.lines {
			if l.fence != "yaml" {
				continue
			}
			block = append(block, files.Replace(regexp.MustCompile(`/run/secrets/\w+`).ReplaceAllString(l.text, secret)))
			if i+1 < len(d.lines) && d.lines[i+1].no == l.no+1 {
				continue // the block goes on
			}
			examples++
			if block[0] == "flows:" || block[0] == "preset: hub" { // an excerpt
				block = append(block, `kafka: {brokers: ["kafka:9092"]}`, `postgres: {url: "postgres://db/dedup"}`)
			}
			file := filepath.Join(t.TempDir(), "dedup.yaml")
			require.NoError(t, os.WriteFile(file, []byte(strings.Join(block, "\n")), 0o600))
			_, _, err := config.Load(file, nil)
			require.NoErrorf(t, err, "%s, the block that ends in line %d", d.name, l.no)
			block = nil
		}
	}
	require.GreaterOrEqual(t, examples, 3)
}
