//go:build long

package integration

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert" //nolint:depguard // require.EventuallyWithT takes its CollectT
	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
	"dedupledger/internal/rig"
)

// pageCommand is a command of a page, and the output that the page shows for it, if any.
type pageCommand struct{ line, shown string }

var (
	shellBlock     = regexp.MustCompile("(?s)```sh\n(.*?)\n```(?:\n\n```text\n(.*?)\n```)?")
	shellCommand   = regexp.MustCompile(`(?m)^.*<<'END'\n(?s:.*?)\nEND$|^.+$`)
	readingCommand = regexp.MustCompile(`^(kcat -C|dedup (topics tail|review))`)
	printedTime    = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)
	columnPadding  = regexp.MustCompile(` +`)
)

// pageCommands returns the commands of a page's shell blocks from a heading on. A text block
// right after a shell block is the output of its last command.
func pageCommands(t *testing.T, file, heading string) (commands []pageCommand) {
	t.Helper()
	page, err := os.ReadFile(file)
	require.NoError(t, err)
	_, examples, _ := strings.Cut(string(page), heading)
	for _, block := range shellBlock.FindAllStringSubmatch(examples, -1) {
		for _, line := range shellCommand.FindAllString(block[1], -1) {
			commands = append(commands, pageCommand{line: line})
		}
		commands[len(commands)-1].shown = block[2]
	}
	require.NotEmpty(t, commands, file)
	return commands
}

// unprinted returns the shown lines that the output lacks, whatever their times and padding.
func (c pageCommand) unprinted(output string) (lines []string) {
	plain := func(s string) string {
		return columnPadding.ReplaceAllString(printedTime.ReplaceAllString(s, "TIME"), " ")
	}
	for line := range strings.SplitSeq(c.shown, "\n") {
		if line != "…" && !strings.Contains(plain(output), plain(line)) {
			lines = append(lines, line)
		}
	}
	return lines
}

// terminal runs a page's commands in one folder. The pages' topics and group have fixed names, so
// it has a broker of its own. Only the addresses are replaced, and the bundle's database stands
// for the one of createdb.
type terminal struct {
	bundle                           *bundle
	filter                           *filter
	binary, folder, programs, listen string
	own                              *strings.Replacer
	said                             string
}

func newTerminal(t *testing.T) *terminal {
	t.Helper()
	kafka, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{})
	require.NoError(t, err)
	b := newBundle(t, setup{Unprepared: true, Kafka: kafka.Addr()})
	term := &terminal{bundle: b, folder: t.TempDir(), programs: t.TempDir()}
	term.binary, err = shared.binary()
	require.NoError(t, err)
	require.NoError(t, os.Symlink(term.binary, filepath.Join(term.programs, "dedup")))
	term.listen, err = rig.FreeAddress()
	require.NoError(t, err)
	term.own = strings.NewReplacer("--kafka localhost", "--kafka "+kafka.Addr(), "-b localhost", "-b "+kafka.Addr(),
		"--redis localhost", "--redis "+shared.services.RedisAddr+" --set redis.prefix="+b.id+":",
		"postgres://me@localhost/dedup", "'"+b.db.OwnerURL+"'")
	return term
}

func (term *terminal) follow(t *testing.T, c pageCommand) {
	t.Helper()
	switch {
	case strings.HasPrefix(c.line, "createdb"):
	case strings.HasPrefix(c.line, "dedup run"):
		term.restartFilter(t)
	case c.shown != "" && readingCommand.MatchString(c.line):
		// The filter may not have judged the last record yet.
		require.EventuallyWithT(t, func(attempt *assert.CollectT) { term.run(t.Context(), attempt, c) }, time.Minute, 200*time.Millisecond)
	default:
		term.run(t.Context(), t, c)
	}
}

func (term *terminal) run(ctx context.Context, t require.TestingT, c pageCommand) {
	line := term.own.Replace(c.line)
	require.NotRegexp(t, `localhost(\s|/|$)`, line, "a default port")
	sh := exec.CommandContext(ctx, "sh", "-c", line)
	sh.Dir, sh.Env = term.folder, rig.Environ([]string{"PATH=" + term.programs + ":" + os.Getenv("PATH"), "DEDUP_SERVER=http://" + term.listen})
	out, err := sh.CombinedOutput()
	require.NoError(t, err, "%s\n%s", line, out)
	require.Empty(t, c.unprinted(string(out)), "%s\n%s", line, out)
	term.said += string(out)
}

func (term *terminal) restartFilter(t *testing.T) {
	t.Helper()
	if term.filter != nil {
		term.filter.term(t)
	}
	written := &bundle{dir: term.bundle.dir, config: filepath.Join(term.folder, "dedup.yaml")}
	term.filter = written.launchCommand(t, term.binary, "run", "DEDUP_HTTP_LISTEN="+term.listen)
	term.filter.awaitReady(t)
	require.NotRegexp(t, `slot|fingerprint|partition=`, term.filter.child.Log())
}

func (term *terminal) await(t *testing.T, topic string, n int) {
	t.Helper()
	until(t, "the records of "+topic, func(context.Context) (bool, error) { return len(term.bundle.committedIn(t, topic)) == n, nil })
}

func TestTheREADMEsExamplesInOrder(t *testing.T) {
	t.Parallel()
	t.Run("quick start", func(t *testing.T) {
		t.Parallel()
		term := newTerminal(t)
		for _, c := range pageCommands(t, "../README.md", "## Quick start") {
			switch {
			case strings.HasPrefix(c.line, "kcat -C"):
				term.await(t, "duplicates", 1)
			case strings.HasPrefix(c.line, "dedup try"):
				term.bundle.createTopic(t, "orders", nil)
				term.bundle.sendPlain(t, "orders", orderWithID(1), orderWithID(1), orderWithID(2))
			}
			term.follow(t, c)
		}
		require.NotContains(t, term.said, "config activate")
		term.await(t, "clean.orders", 2)
		term.follow(t, pageCommand{line: "kcat -P -b localhost -t raw-ingest.edi -k acme:edi -X partitioner=murmur2_random invoice.edi"})
		term.await(t, "duplicates", 3)
		term.await(t, "clean.edi", 1)
		term.filter.term(t)
	})
	t.Run("tutorial", func(t *testing.T) {
		t.Parallel()
		term := newTerminal(t)
		for _, c := range pageCommands(t, "../docs/tutorial.md", "## 1.") {
			term.follow(t, c)
		}
		term.await(t, "duplicates", 2)
		term.await(t, "clean.edi", 2)
		term.filter.term(t)
	})
}
