//go:build tools

package installers

import (
	"fmt"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

const (
	inbox = checkout + "/examples/inbox"
	// An invoice; a batch that repeats it between two others; an XML invoice, and again with another
	// bank account; an order, and again under a new control number; a file that is cut off; a payment
	// file, and again in a ZIP.
	inboxVerdicts = "NEW NEW SEEN NEW NEW DRIFT NEW SEEN INVALID NEW SEEN"
)

func (s *site) runInit(t *testing.T, file string, flags ...string) {
	t.Helper()
	s.dedup = rig.Program{Path: s.binary, Config: file, Env: s.names()}
	stdout(t, s.dedup.Cmd(t.Context(), append([]string{"init", s.id.Raw("as2"), "--postgres-owner", s.db.OwnerURL}, flags...)...))
	s.filter = start(t, s.dedup, "run")
}

func TestEveryWayToANewHubGivesTheSameOutcomes(t *testing.T) {
	t.Parallel()
	dedup := rig.Program{Path: current(t)}
	tried := documents(t, dedup, "try", inbox)
	require.Equal(t, inboxVerdicts, verdicts(tried))

	t.Run("demo", func(t *testing.T) {
		t.Parallel()
		out := stdout(t, dedup.With(devservices.EnvPostgres+"="+bed.PostgresURL).Cmd(t.Context(), "demo", "--exit", inbox))
		require.Equal(t, strings.Fields(inboxVerdicts), regexp.MustCompile(`\b(NEW|SEEN|DRIFT|INVALID)\b`).FindAllString(string(out), -1))
	})
	for way, install := range map[string]func(*testing.T, *site){
		"init": func(t *testing.T, s *site) {
			s.runInit(t, filepath.Join(t.TempDir(), "dedup.yaml"), "--kafka", bed.KafkaBrokers[0], "--postgres", s.db.AppURL)
		},
		"init with a file": func(t *testing.T, s *site) {
			s.runInit(t, write(t, fmt.Sprintf("kafka: {brokers: [%q]}\npostgres: {url: %q}\n", bed.KafkaBrokers[0], s.db.AppURL)))
		},
		"Compose":   func(t *testing.T, s *site) { s.up(t, compose(t, checkout)) },
		"Helm":      func(t *testing.T, s *site) { s.up(t, chart(t, checkout)) },
		"manifests": func(t *testing.T, s *site) { s.up(t, manifests(t, checkout)) },
	} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			install(t, s)
			sent := s.send(t, "acme:as2", inbox)
			require.Equal(t, inboxVerdicts, verdicts(sent))
			require.Equal(t, keys(tried), keys(sent))
			require.Equal(t, "SEEN", verdicts(s.send(t, "acme:sftp", inbox+"/1-invoice.edi")), "on another channel")
			require.Len(t, s.clean(t), strings.Count(inboxVerdicts, "NEW"))
		})
	}
}

// The API may be called before the first filter has stored its rules. That must not make the hub an old one.
func TestComposeServesItsConsole(t *testing.T) {
	t.Parallel()
	s, all := newSite(t), compose(t, checkout)
	require.NoError(t, rig.Program{Path: s.binary}.Migrate(t.Context(), s.db.OwnerURL))
	serve, args := s.local(t, all["serve"])
	api, err := client.New(start(t, serve.With("DEDUP_HTTP_CALL_TIMEOUT=1m", "DEDUP_HTTP_SEARCH_TIMEOUT=1m"), args...).URL, client.Options{Token: "local"})
	require.NoError(t, err)
	_, err = api.CheckAndRegister(t.Context(), &client.CheckRequest{Scope: "acme:api", Key: "early", PayloadSHA256: strings.Repeat("ab", 32)})
	require.NoError(t, err)
	s.up(t, all)
	sent := s.send(t, "acme:as2", inbox)
	require.Equal(t, inboxVerdicts, verdicts(sent))

	reminder, before := sent[5], s.clean(t)
	diff, err := api.Diff(t.Context(), url.Values{"place": {reminder.Place}, "original": {"auto"}})
	require.NoError(t, err)
	require.Equal(t, "changed", diff.BankAccount)
	_, err = api.Release(t.Context(), &client.ReleaseRequest{Places: []string{reminder.Place}, Reason: "the seller has confirmed the account"})
	require.NoError(t, err)
	testbed.Until(t, "the release is in clean", func() bool { return len(s.clean(t)) > len(before) })
	require.Equal(t, append(before, string(read(t, inbox, "4-reminder.xml"))), s.clean(t))
}

func TestTheChartFiltersAPlainTopicAlone(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	topic, file := "orders-"+string(s.id), write(t, `{"id": 1}`)
	s.up(t, chart(t, checkout, "--values="+write(t, fmt.Sprintf(`
topics: [%s]
config:
  topics: {scopes: {%[1]s: "default:orders"}}
  flows: [{match: "default:orders", extractors: [json], json_pointers: [/id]}]`, topic))))
	require.Equal(t, "NEW SEEN", verdicts(documents(t, s.dedup, "send", file, file, "--wait=3m")))
	require.NotContains(t, s.topics(t), "intake."+topic)
}
