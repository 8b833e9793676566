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

	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
	"dedupledger/internal/rig"
)

// readmeCommands returns the lines of the README's shell blocks from the quick start on.
func readmeCommands(t *testing.T) (lines []string) {
	t.Helper()
	page, err := os.ReadFile("../README.md")
	require.NoError(t, err)
	_, examples, _ := strings.Cut(string(page), "## Quick start")
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(examples, -1) {
		lines = append(lines, strings.Split(block[1], "\n")...)
	}
	return lines
}

// The README's topics and group have fixed names, so the test has a broker of its own. Only the
// addresses are replaced, and the bundle's database stands for the one of createdb.
func TestTheREADMEsExamplesInOrder(t *testing.T) {
	t.Parallel()
	kafka, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{})
	require.NoError(t, err)
	b := newBundle(t, setup{Unprepared: true, Kafka: kafka.Addr()})
	binary, err := shared.binary()
	require.NoError(t, err)
	folder, programs := t.TempDir(), t.TempDir()
	require.NoError(t, os.Symlink(binary, filepath.Join(programs, "dedup")))
	listen, err := rig.FreeAddress()
	require.NoError(t, err)
	own := strings.NewReplacer("--kafka localhost", "--kafka "+kafka.Addr(), "-b localhost", "-b "+kafka.Addr(),
		"--redis localhost", "--redis "+shared.services.RedisAddr+" --set redis.prefix="+b.id+":",
		"postgres://me@localhost/dedup", "'"+b.db.OwnerURL+"'")
	run := func(line string) string {
		t.Helper()
		line = own.Replace(line)
		require.NotRegexp(t, `localhost(\s|/|$)`, line, "a default port")
		c := exec.CommandContext(t.Context(), "sh", "-c", line)
		c.Dir, c.Env = folder, rig.Environ([]string{"PATH=" + programs + ":" + os.Getenv("PATH"), "DEDUP_SERVER=http://" + listen})
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s\n%s", line, out)
		return string(out)
	}
	await := func(topic string, n int) {
		until(t, "the records of "+topic, func(context.Context) (bool, error) { return len(b.committedIn(t, topic)) == n, nil })
	}

	var f *filter
	var said string
	for _, line := range readmeCommands(t) {
		switch {
		case strings.HasPrefix(line, "createdb"):
			continue
		case strings.HasPrefix(line, "dedup run"):
			if f != nil {
				f.term(t)
			}
			f = (&bundle{dir: b.dir, config: filepath.Join(folder, "dedup.yaml")}).launchCommand(t, binary, "run", "DEDUP_HTTP_LISTEN="+listen)
			f.awaitReady(t)
			t.Log(f.child.Log())
			require.NotRegexp(t, `slot|fingerprint|partition=`, f.child.Log())
			continue
		case strings.HasPrefix(line, "kcat -C"):
			await("duplicates", 1)
		case strings.HasPrefix(line, "dedup try"):
			b.createTopic(t, "orders", nil)
			b.sendPlain(t, "orders", orderWithID(1), orderWithID(1), orderWithID(2))
		}
		said += run(line)
	}
	require.NotContains(t, said, "config activate")
	await("clean.orders", 2)
	run("kcat -P -b localhost -t raw-ingest.edi -k acme:edi -X partitioner=murmur2_random invoice.edi")
	await("duplicates", 3)
	await("clean.edi", 1)
	f.term(t)
}
