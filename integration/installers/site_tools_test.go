//go:build tools

package installers

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/integration/invariants"
	"dedupledger/integration/program"
	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/program/command/send"
)

var bed testbed.Bed

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// site is an empty database and a set of topic names.
type site struct {
	id     rig.ID
	db     *devservices.Database
	admin  *kadm.Client
	binary string
	dedup  rig.Program // with the filter's settings
	filter *rig.Process
}

func current(t *testing.T) string {
	t.Helper()
	path, err := program.Path()
	require.NoError(t, err)
	return path
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{id: rig.ID(testbed.Name()), admin: kadm.NewClient(bed.Kafka(t)), binary: current(t)}
	var err error
	s.db, err = bed.CreateDatabase(t.Context(), string(s.id))
	require.NoError(t, err)
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		_, err := s.admin.DeleteTopics(ctx, s.topics(t)...)
		require.NoError(t, errors.Join(err, s.db.Drop(ctx)))
	})
	return s
}

func (s *site) topics(t *testing.T) []string {
	t.Helper()
	all, err := s.admin.ListTopics(context.WithoutCancel(t.Context()))
	require.NoError(t, err)
	return slices.DeleteFunc(all.Names(), func(name string) bool { return !strings.Contains(name, string(s.id)) })
}

// names keeps the site apart from others on the same servers.
func (s *site) names() []string {
	return []string{
		"DEDUP_KAFKA_GROUP=" + s.id.Group(), "DEDUP_REDIS_PREFIX=" + s.id.RedisPrefix(), `DEDUP_TOPICS_RAW=^raw-ingest\.(` + string(s.id) + `\..+)$`,
		"DEDUP_TOPICS_DUPLICATES=" + s.id.Duplicates(), "DEDUP_TOPICS_DEAD_LETTER=" + s.id.DeadLetter(), "DEDUP_TOPICS_OPERATOR=operator." + string(s.id),
		"DEDUP_TOPICS_CREATE_PARTITIONS=1", "DEDUP_TOPICS_CREATE_REPLICATION=1",
	}
}

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// local moves a container to the site. It gets only the services and the role that it names.
func (s *site) local(t *testing.T, c container) (p rig.Program, args []string) {
	t.Helper()
	p.Path = s.binary
	for name, value := range c.Environment {
		switch name {
		case "DEDUP_CONFIG":
			value = write(t, regexp.MustCompile(`.*password_file:.*\n`).ReplaceAllString(c.config, ""))
		case "DEDUP_HTTP_TOKENS_FILE":
			value = checkout + "/deploy/compose/tokens.yaml"
		case "DEDUP_HTTP_OPS_LISTEN":
			value = freeAddress(t)
		case "DEDUP_TOPICS_IDS":
			value = strings.TrimPrefix(value, "${TOPIC_IDS:-}")
		case "DEDUP_ARCHIVE_DIR":
			value = t.TempDir()
		}
		p = p.With(name + "=" + value)
	}
	shipped := c.config + strings.Join(p.Env, "\n")
	for named, variable := range map[string]string{
		"kafka:9092": "DEDUP_KAFKA_BROKERS=" + bed.KafkaBrokers[0], "redis:6379": "DEDUP_REDIS_ADDRS=" + bed.RedisAddr,
		"//dedup_app": "DEDUP_POSTGRES_URL=" + s.db.AppURL, "//dedup_owner": "DEDUP_POSTGRES_URL=" + s.db.OwnerURL,
		"$ordinal": "DEDUP_PROCESSOR_SLOT=0", "ops_listen": "DEDUP_HTTP_OPS_LISTEN=" + freeAddress(t),
	} {
		if strings.Contains(shipped, named) {
			p = p.With(variable)
		}
	}
	for _, arg := range c.Command {
		args = append(args, strings.Replace(arg, "raw-ingest.", s.id.Raw(""), 1))
	}
	return p.With(s.names()...), args
}

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := rig.FreeAddress()
	require.NoError(t, err)
	return address
}

// up runs the jobs beside the running filter, if there is one, and then replaces it.
func (s *site) up(t *testing.T, all containers) {
	t.Helper()
	for _, name := range []string{"migrate", "topics", "activate"} {
		if c, has := all[name]; has {
			p, args := s.local(t, c)
			stdout(t, p.Cmd(t.Context(), args...))
		}
	}
	if s.filter != nil {
		require.NoError(t, s.filter.Terminate(t.Context()))
	}
	p, args := s.local(t, all["dedup"])
	s.dedup, s.filter = p, start(t, p, args...)
}

func start(t *testing.T, p rig.Program, args ...string) *rig.Process {
	t.Helper()
	process, err := p.Serve(filepath.Join(t.TempDir(), "log"), args...)
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, process.Kill())
		if t.Failed() {
			t.Log(process.Log())
		}
	})
	for _, v := range p.Env {
		if address, is := strings.CutPrefix(v, "DEDUP_HTTP_OPS_LISTEN="); is {
			process.URL = "http://" + address
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
	defer cancel()
	require.NoError(t, process.Ready(ctx))
	return process
}

func documents(t *testing.T, p rig.Program, args ...string) []send.Result {
	t.Helper()
	var report struct{ Documents []send.Result }
	require.NoError(t, json.Unmarshal(stdout(t, p.Cmd(t.Context(), append(args, "-o", "json")...)), &report))
	return report.Documents
}

func (s *site) send(t *testing.T, scope, path string) []send.Result {
	t.Helper()
	return documents(t, s.dedup, "send", path, "--scope", scope, "--wait=3m")
}

// clean returns what its consumer gets.
func (s *site) clean(t *testing.T) (values []string) {
	t.Helper()
	records, err := invariants.ReadCommitted(t.Context(), bed.KafkaBrokers, s.admin, s.id.Clean("as2"))
	require.NoError(t, err)
	for _, r := range records {
		values = append(values, string(r.Value))
	}
	return values
}

func verdicts(all []send.Result) string {
	var words []string
	for _, d := range all {
		words = append(words, d.Verdict)
	}
	return strings.Join(words, " ")
}

func keys(all []send.Result) (lines []string) {
	for _, d := range all {
		lines = append(lines, d.Source.String()+" "+d.Key)
	}
	return lines
}
