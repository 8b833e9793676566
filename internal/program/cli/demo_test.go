//go:build long

package cli

import (
	"bufio"
	"context"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// What differs from run to run: pids, ports, versions, times, hashes, and how
// far a kill found the work. Verdicts and sums do not.
const transcript = `dedup {version} demo. Everything runs on this machine, in a temporary folder, and is removed on exit.
  kafka     {addr}   built-in stand-in (kfake): intake.raw-ingest.demo raw-ingest.demo clean.demo duplicates dead-letter
  redis     {addr}   built-in stand-in (miniredis)
  postgres  {addr}   PostgreSQL {version} ({from}), schema {n}
  filter    pid {pid}   a process of its own, so that it can be killed
  health    http://{addr}/readyz and /metrics

1. What it does                                   scope         outcome     went to
   JSON with the header dedup-key: order-1        acme:orders   delivered   clean.demo/0/0
   the same key and payload again                 acme:orders   resend      duplicates/0/{n}  duplicate 1 of {time}
   the same key, but total 100 is now 120         acme:orders   review      duplicates/0/{n}  {hash} -> {hash}
   EDIFACT invoice RE77001, without a header      acme:edifact  delivered   clean.demo/0/{n}
   the same bytes again (partner got no receipt)  acme:edifact  resend      duplicates/0/{n}  duplicate 1 of {time}
   the same invoice under a new control number    acme:edifact  resend      duplicates/0/{n}  duplicate 2 of {time}
   RE77001 again, but quantity 5 is now 6         acme:edifact  review      duplicates/0/{n}  {hash} -> {hash}
   RE77002, cut off in transit: no UNZ            acme:edifact  unreadable  dead-letter/0/{n} edifact.no_unz
   RE77001 from another tenant                    beta:edifact  delivered   clean.demo/2/0
   a batch is split: 1 of 2 is RE77001 once more  acme:edifact  resend      duplicates/0/{n}  duplicate 4 of {time}
                     2 of 2 is the new RE77004    acme:edifact  delivered   clean.demo/0/{n}

2. Crash. 10,000 messages, 2,000 of them resends; kill -9 in the middle, twice
   killed pid {pid}   {n} outputs committed; the ledger had already registered {n} more
   killed pid {pid}   {n} outputs committed; the ledger had already registered {n} more
   pid {pid} back at work {seconds} s after the kill
   in 10,000 = delivered 8,000 + resend 2,000 + review 0 + unreadable 0     lost 0   doubled 0   PASS
   ({ahead})

3. Rewind. The group is set back to offset 0, as kafka-consumer-groups --reset-offsets --to-earliest does
   12 partitions: not our offsets, reported and not obeyed                  re-emitted 0   doubled 0   PASS

4. Redis emptied and stopped, then every message sent once more
   8,000 answered by PostgreSQL alone                                       delivered 0   resend 8,000   PASS
`

// varying are the placeholders of the transcript.
var varying = strings.NewReplacer(
	`\{version\}`, `[0-9.]+`, `\{addr\}`, `\S+:\d+`, `\{from\}`, `[^)]+`, `\{n\}`, `[\d,]+`, `\{pid\}`, `\d+`,
	`\{time\}`, `\d\d:\d\d:\d\d\.\d{3}`, `\{hash\}`, `[0-9a-f]{8}`, `\{seconds\}`, `\d+\.\d`, `\{ahead\}`, `(?:a ledger|both kills) [^)]+`,
	` `, ` +`,
)

// TestDemo runs the real demo: the filter as a process, killed twice.
func TestDemo(t *testing.T) {
	// PostgreSQL's user must get into the folder.
	temp, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	require.NoError(t, os.Chmod(temp, 0o711))
	require.NoError(t, os.Chmod(filepath.Dir(temp), 0o711))
	t.Setenv("TMPDIR", temp)
	// A production filter's settings are not the demo's.
	production := append(os.Environ(), "DEDUP_POSTGRES_URL=postgres://production.invalid/dedup", "DEDUP_KAFKA_GROUP=production")

	inherited := children(t) // a wrapper that ends in exec leaves its own
	o := call{environ: production}.run(t, "demo", "--exit")
	require.Equal(t, exitDone, o.code, "%s\n%s", o.stdout, o.stderr)
	pattern := `^` + varying.Replace(regexp.QuoteMeta(transcript)) + `$`
	require.Regexp(t, pattern, o.stdout)
	require.Contains(t, o.stderr, "... waiting for the filter\n")

	left, err := os.ReadDir(temp)
	require.NoError(t, err)
	require.Empty(t, left, "the demo leaves nothing behind")
	require.ElementsMatch(t, inherited, children(t), "no process is left")
}

// startDemo runs the demo until the test ends, and returns its output.
func startDemo(t *testing.T, args ...string) *bufio.Scanner {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	printed, stdout := io.Pipe()
	var stderr strings.Builder
	ended := make(chan int)
	go func() {
		code := execute(ctx, &program{args: append([]string{"demo", "-q"}, args...), environ: os.Environ(), stdout: stdout, stderr: &stderr})
		_ = stdout.Close()
		ended <- code
	}()
	t.Cleanup(func() {
		stop()
		_, _ = io.Copy(io.Discard, printed)
		code := <-ended
		require.Equal(t, exitDone, code, stderr.String())
	})
	return bufio.NewScanner(printed)
}

// TestDemoLookAround: the commands that the demo suggests work as they are printed.
func TestDemoLookAround(t *testing.T) {
	want := map[string]string{
		"why?": "^Review, DRIFT", "search": "acme:edifact .*RE77001", "review": "DRIFT +acme:edifact", "accounts": "acme:edifact",
		"your own": "1 delivered", "topic": "dedup-status: SEEN", "archive": "acme:edifact .*RE19001", "audit": "2019-03 +2 +0",
	}
	hint := regexp.MustCompile(`^ +(.+?) +` + regexp.QuoteMeta(os.Args[0]) + ` (.+?) {2}`)
	for lines := startDemo(t); lines.Scan() && !strings.Contains(lines.Text(), "for real"); {
		if m := hint.FindStringSubmatch(lines.Text()); m != nil {
			o := call{}.run(t, strings.Fields(m[2])...)
			require.Equal(t, exitDone, o.code, "%s: %s", m[2], o.stderr)
			require.Regexp(t, want[m[1]], o.stdout)
			delete(want, m[1])
		}
	}
	require.Empty(t, want)
}

func TestDemoOfFilesEndsOnTheirReviewQueue(t *testing.T) {
	hint := regexp.MustCompile(`(http://\S+)/review#secret=(\w+)$`)
	for lines := startDemo(t, sampleInbox); lines.Scan(); {
		if m := hint.FindStringSubmatch(lines.Text()); m != nil {
			o := call{}.run(t, "review", "--server", m[1], "--token-file", fileWith(t, m[2]), "-o", "jsonl")
			require.Equal(t, 2, strings.Count(o.stdout, "\n"), o.stdout+o.stderr)
			require.Contains(t, o.stdout, "RE-17")
			require.Contains(t, o.stdout, "edifact.no_unz")
			return
		}
	}
	t.Fatal("the demo named no review queue")
}

func TestLenientDemoWithAnUnreadableFile(t *testing.T) {
	o := call{environ: os.Environ()}.run(t, "demo", "--exit", "--lenient", sampleInbox, os.DevNull)
	require.Equal(t, exitFailed, o.code)
	require.Contains(t, o.stdout, "0 unreadable")
	require.Regexp(t, `1 file could not be sent\n$`, o.stderr)
}

// children are the processes that this one has started and that still run.
func children(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob("/proc/[0-9]*/stat")
	require.NoError(t, err)
	var all []string
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			continue // ended meanwhile
		}
		// pid (name) state parent ...
		name, rest, ok := strings.Cut(string(text), ") ")
		if fields := strings.Fields(rest); ok && len(fields) > 1 && fields[1] == strconv.Itoa(os.Getpid()) {
			all = append(all, name+")")
		}
	}
	return all
}
