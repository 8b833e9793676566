//go:build long

package integration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/rig"
)

// terminal is a shell in which a reader follows the manual. The pages' topics, roles and
// databases have fixed names, so it has servers of its own. Only addresses are replaced.
type terminal struct {
	*bundle // for its Kafka client
	t       *testing.T
	log     *commandLog
	page    page

	folder, state string
	listen        string
	env           []string
	own           []string // pairs of a page's text and this terminal's
	filter        *rig.Process
}

func newTerminal(t *testing.T, log *commandLog) *terminal {
	t.Helper()
	kafka, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{})
	require.NoError(t, err)
	pg, err := shared.services.StartPostgres(t.Context())
	require.NoError(t, err)
	redis, err := shared.services.StartRedis(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(kafka.Close(), pg.Close(), redis.Close())) })
	term := &terminal{
		bundle: newBundle(t, setup{Unprepared: true, Kafka: kafka.Addr()}), t: t, log: log,
		folder: t.TempDir(), state: filepath.Join(t.TempDir(), "variables"), listen: freeAddress(t),
	}
	term.group = "dedup-ledger"
	host, port, err := net.SplitHostPort(pg.Addr())
	require.NoError(t, err)
	term.env = rig.Environ([]string{
		"PATH=" + programs(t) + ":" + os.Getenv("PATH"), "PGHOST=" + host, "PGPORT=" + port, "PGUSER=postgres", "AWS_EC2_METADATA_DISABLED=true",
		"DEDUP_HTTP_LISTEN=" + term.listen, "DEDUP_SERVER=http://" + term.listen, "DEDUP_HTTP_SEARCH_TIMEOUT=1m", "DEDUP_HTTP_CALL_TIMEOUT=1m",
	})
	term.own = []string{
		"--kafka localhost", "--kafka " + kafka.Addr(), "-b localhost", "-b " + kafka.Addr(), "kafka-1,kafka-2", kafka.Addr(),
		"kafka-1:9092", kafka.Addr(), "kafka:9092", kafka.Addr(),
		"--redis localhost", "--redis " + redis.Addr(), "--redis redis", "--redis " + redis.Addr(), "redis:6379", redis.Addr(),
		"@localhost/", "@" + pg.Addr() + "/", "@db/", "@" + pg.Addr() + "/", "-h localhost", "-h " + host,
		"127.0.0.1:8080", term.listen, "localhost:9090", term.listen, "/etc/dedup/", term.folder + "/", "/etc/dedup.yaml", term.folder + "/dedup.yaml",
	}
	require.NoError(t, os.WriteFile(term.state, nil, 0o600))
	term.run("createuser --createdb me")
	return term
}

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := rig.FreeAddress()
	require.NoError(t, err)
	return address
}

// programs returns a folder with dedup and the scripts of a Kafka distribution.
func programs(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	binary, err := shared.binary()
	require.NoError(t, err)
	require.NoError(t, os.Symlink(binary, filepath.Join(folder, "dedup")))
	jars := shared.services.Tool("kafka")
	require.DirExists(t, jars+"/tools", "run internal/dev/devservices/install.sh --long")
	for name, class := range map[string]string{
		"configs": "kafka.admin.ConfigCommand", "topics": "org.apache.kafka.tools.TopicCommand",
		"transactions": "org.apache.kafka.tools.TransactionsCommand", "consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
	} {
		script := fmt.Sprintf("#!/bin/sh\nexec java -Dorg.slf4j.simpleLogger.defaultLogLevel=error -cp '%[1]s/libs/*:%[1]s/tools/*' %s \"$@\"\n", jars, class)
		require.NoError(t, os.WriteFile(filepath.Join(folder, "kafka-"+name+".sh"), []byte(script), 0o700))
	}
	return folder
}

var foreignHost = regexp.MustCompile(`localhost|kafka-\d|kafka:|redis:6379|@db\b|://[a-z.]*example|:80\d\d\b`)

// local replaces the pages' addresses, and the pairs of texts in edits.
func (term *terminal) local(text string, edits []string) string {
	return strings.NewReplacer(slices.Concat(edits, term.own)...).Replace(text)
}

// script keeps the shell's variables from one command to the next.
func (term *terminal) script(prefix, line string, edits []string) []string {
	term.t.Helper()
	term.log.add(line)
	line = term.local(line, edits)
	require.NotRegexp(term.t, foreignHost, line, "not one of this test's servers")
	return []string{"-c", fmt.Sprintf("cd '%s'; set -a; . '%[2]s'; %s%s\ncode=$?; export -p > '%[2]s'; exit $code", term.folder, term.state, prefix, line)}
}

func (term *terminal) try(ctx context.Context, line string, edits ...string) (output string, code int) {
	term.t.Helper()
	sh := exec.CommandContext(ctx, "bash", term.script("", line, edits)...)
	sh.Env = term.env
	out, err := sh.CombinedOutput()
	if err != nil {
		require.ErrorAs(term.t, err, new(*exec.ExitError))
	}
	return string(out), sh.ProcessState.ExitCode()
}

// exits runs a command and checks its exit code. The scenario goes on, so that one run
// reports every outdated example.
func (term *terminal) exits(want int, line string, edits ...string) string {
	term.t.Helper()
	out, code := term.try(term.t.Context(), line, edits...)
	if code != want {
		term.t.Errorf("%s\nexits with %d:\n%s", line, code, out)
	}
	return out
}

func (term *terminal) run(line string, edits ...string) string {
	term.t.Helper()
	return term.exits(0, line, edits...)
}

// says runs a command, which must print the text.
func (term *terminal) says(text, line string, edits ...string) {
	term.t.Helper()
	term.compare(line, text, term.run(line, edits...))
}

func (term *terminal) compare(line, shown, output string) {
	term.t.Helper()
	if missing := unprinted(shown, output); len(missing) > 0 {
		term.t.Errorf("%s\ndoes not print %q:\n%s", line, missing, output)
	}
}

// await repeats a command until it prints the text.
func (term *terminal) await(text, line string) {
	term.t.Helper()
	until(term.t, line+" prints "+text, func(ctx context.Context) (bool, error) {
		if out, _ := term.try(ctx, line); len(unprinted(text, out)) > 0 {
			return false, errors.New(out)
		}
		return true, nil
	})
}

// drained waits until the filter has judged every raw record.
func (term *terminal) drained() {
	term.t.Helper()
	term.await("exit 0", "dedup doctor --drained ; echo exit $?")
}

func (term *terminal) open(name string) { term.page = readPage(term.t, name) }

func (term *terminal) find(prefix string) pageCommand {
	term.t.Helper()
	i := slices.IndexFunc(term.page.blocks, func(c pageCommand) bool { return strings.HasPrefix(c.line, prefix) })
	require.GreaterOrEqual(term.t, i, 0, "the page has no further command %s", prefix)
	c := term.page.blocks[i]
	term.page.blocks = slices.Delete(term.page.blocks, i, i+1)
	return c
}

// follow runs the open page's next command with that prefix, and checks the shown output.
func (term *terminal) follow(prefix string, edits ...string) string {
	term.t.Helper()
	return term.followExit(0, prefix, edits...)
}

func (term *terminal) followExit(code int, prefix string, edits ...string) (output string) {
	term.t.Helper()
	switch c := term.find(prefix); {
	case strings.HasPrefix(c.line, "dedup run"):
		term.start(c.line)
	case c.sql:
		term.log.add(c.line)
		output = term.run("psql -Atq -v ON_ERROR_STOP=1 <<'END'\n"+c.line+"\nEND", edits...)
	default:
		output = term.exits(code, c.line, edits...)
		term.compare(c.line, term.local(c.shown, edits), output)
	}
	return output
}

func (term *terminal) followAll(prefixes ...string) {
	term.t.Helper()
	for _, prefix := range prefixes {
		term.follow(prefix)
	}
}

// background starts a command that serves /readyz at the address.
func (term *terminal) background(address, line string, edits ...string) *rig.Process {
	term.t.Helper()
	bash, err := exec.LookPath("bash")
	require.NoError(term.t, err)
	child, err := devservices.StartChildIn(term.env, bash, term.script("exec env ", line, edits), filepath.Join(term.dir, uuid.NewString()))
	require.NoError(term.t, err)
	term.t.Cleanup(func() {
		if term.t.Failed() && !ended(child) {
			term.t.Logf("%s\n%s", line, child.Log())
		}
		require.NoError(term.t, child.Kill())
	})
	return &rig.Process{Child: child, URL: "http://" + address}
}

func ended(child *devservices.Child) bool {
	select {
	case <-child.Done():
		return true
	default:
		return false
	}
}

// launch replaces the running filter.
func (term *terminal) launch(line string) {
	term.t.Helper()
	term.stop()
	term.filter = term.background(term.listen, line)
}

func (term *terminal) start(line string) {
	term.t.Helper()
	term.launch(line)
	term.ready(term.filter)
}

func (term *terminal) ready(p *rig.Process) {
	term.t.Helper()
	ctx, cancel := context.WithTimeout(term.t.Context(), hung.Limit)
	defer cancel()
	require.NoError(term.t, p.Ready(ctx))
}

// stop ends the filter, which leaves its group.
func (term *terminal) stop() {
	term.t.Helper()
	if term.filter != nil {
		term.run(fmt.Sprint("dedup run --leave ", term.filter.PID()))
		require.NoError(term.t, term.filter.Terminate(term.t.Context()))
		term.filter = nil
	}
}

func (term *terminal) write(name, text string, edits ...string) {
	term.t.Helper()
	text = term.local(text, edits)
	require.NoError(term.t, os.WriteFile(filepath.Join(term.folder, name), []byte(text), 0o600))
}

func (term *terminal) read(name string) string {
	term.t.Helper()
	text, err := os.ReadFile(filepath.Join(term.folder, name))
	require.NoError(term.t, err)
	return string(text)
}

// delivered checks how many records a consumer of the topic gets.
func (term *terminal) delivered(topic string, n int) {
	term.t.Helper()
	require.Len(term.t, term.committedIn(term.t, topic), n, topic)
}
