package integration

import (
	"compress/gzip"
	"crypto/rand"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/rig"
)

// judgedFile is what `dedup try` and `dedup send` both say of a document.
type judgedFile struct {
	File, Verdict, Reason, Key string
	Line, Part, Parts          int
}

func judgedFiles(t *testing.T, output string) []judgedFile {
	t.Helper()
	var report struct{ Documents []judgedFile }
	require.NoError(t, json.Unmarshal([]byte(output), &report), output)
	return report.Documents
}

// mixedFolder holds the samples, and copies of them that were changed, saved anew or cut short.
func mixedFolder(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	samples, err := filepath.Glob("../examples/inbox/*")
	require.NoError(t, err)
	changed := strings.NewReplacer("238.00", "283.00", "59.50", "95.50", "*12*", "*21*", "4760", "4670")
	versions := strings.NewReplacer("BEG*00", "BEG*05", "501", "601", "502", "602", "8800", "9900", "2026-11-05", "2026-11-06")
	for _, path := range samples {
		raw, err := os.ReadFile(path)
		require.NoError(t, err)
		text := string(raw)
		fresh := strings.NewReplacer("8800", "7700", "INV-4", "INV-7"+filepath.Base(path)[:1]).Replace(text)
		var packed strings.Builder
		z := gzip.NewWriter(&packed)
		_, _ = z.Write(raw)
		require.NoError(t, z.Close())
		for i, variant := range []string{
			text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), changed.Replace(text), changed.Replace(text), versions.Replace(text),
			strings.ReplaceAll(text, "INV-4", "INV-9"), text + text, text[:len(text)/2], "", "PK\x03\x04" + text,
			packed.String(), strings.Replace(text, "UNT+8", "UNT+9", 1), text + text[:len(text)/2],
			strings.Replace(fresh, "UNT+8", "UNT+9", 1), fresh,
		} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, string(rune('a'+i))+filepath.Base(path)), []byte(variant), 0o600))
		}
	}
	return dir
}

//suite:full
func TestTryAndTheFilterGiveAFolderTheSameVerdicts(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	topic, dir := b.id+".edi", mixedFolder(t)
	b.raw, b.clean = []string{topic}, []string{"clean." + topic}
	b.command(t, nil, slices.Concat([]string{"init", topic, "--set=topics.raw=^(" + topic + ")$"}, flags)...)
	f := b.start(t, 0)
	filtered := judgedFiles(t, b.command(t, nil, "send", dir, "--scope", "acme:edi", "--wait", "2m", "-o", "json"))
	// The filter finds an unsplit batch's second document only if that passed in an earlier chunk.
	batch, err := os.ReadFile("../examples/inbox/2-batch.edi")
	require.NoError(t, err)
	overlapping := strings.NewReplacer("8800", "6600", "INV-42", "INV-62", "UNT+8+1", "UNT+9+1").Replace(string(batch))
	require.NoError(t, os.WriteFile(dir+"/z.edi", []byte(overlapping), 0o600))
	filtered = append(filtered, judgedFiles(t, b.command(t, nil, "send", dir+"/z.edi", "--scope", "acme:edi", "--wait", "2m", "-o", "json"))...)
	require.Equal(t, filtered, judgedFiles(t, dedupInFolder(t, dir, nil, "try", dir, "-o", "json").stdout), "without a configuration")
	require.Equal(t, filtered, judgedFiles(t, b.command(t, nil, "try", dir, "--scope", "acme:edi", "-o", "json")))
	for _, verdict := range []string{"NEW", "SEEN", "DRIFT"} {
		require.True(t, slices.ContainsFunc(filtered, func(d judgedFile) bool { return d.Verdict == verdict && d.Part > 1 }), verdict)
	}
	f.term(t)
}

//suite:full
func TestSend(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	hub, dir := b.plainTopic(t, "edi", map[string]*string{"max.message.bytes": new("20000")}), t.TempDir()
	orders := b.plainTopic(t, "orders", nil)
	b.command(t, nil, slices.Concat([]string{"init", "--split=false", hub, "--set=topics.raw=^(" + hub + ")$", "--set=topics.scope_from=header"}, flags)...)
	b.command(t, nil, "init", orders, "--id", "/id")
	noise := make([]byte, 30000)
	_, _ = rand.Read(noise)
	require.NoError(t, os.WriteFile(dir+"/large", noise, 0o600))
	require.NoError(t, os.WriteFile(dir+"/a.jsonl", []byte("{\"id\":1}\n{\"id\":1}\n{\"id\":1,\"n\":2}\n{}\n"), 0o600))
	const invoice = "../examples/inbox/1-invoice.edi"
	send := func(code int, says string, args ...string) string {
		t.Helper()
		r := b.try(t, nil, append([]string{"send"}, args...)...)
		require.Equal(t, code, r.code, r.stderr)
		require.Contains(t, r.stderr, says)
		return r.stdout
	}
	send(2, "--topic", invoice, "--scope=acme:edi")
	send(2, "--scope", invoice, "--topic", hub)
	send(2, "not a raw topic", invoice, "--topic", b.duplicates)
	send(2, "belongs to", invoice, "--topic", orders, "--scope=acme:edi")
	send(2, "no such file", invoice, "none", "--topic", hub, "--scope=acme:edi")
	require.Regexp(t, `^sent .*/0 `, send(0, "no filter runs", invoice, "--topic", hub, "--scope=acme:edi", "--header=source-service=desk"))
	send(1, "do not send them again", invoice, "--topic", hub, "--scope=acme:edi", "--wait=10ms")

	f := b.start(t, 0)
	require.Regexp(t, `^delivered +NEW .*\nresend +SEEN .*\n$`, send(1, "max.message.bytes", invoice, dir+"/large", invoice, "--topic", hub, "--scope=beta:edi", "--wait=2m"))
	require.Regexp(t, `^delivered +NEW .*:1 .*\nresend +SEEN .*\nreview +DRIFT .*\nunreadable +INVALID .*:4 `, send(0, "", dir+"/a.jsonl", "--topic", orders))
	records := b.committedIn(t, hub)
	require.Len(t, records, 4)
	for _, rec := range records {
		require.EqualValues(t, kgo.StickyKeyPartitioner(nil).ForTopic(hub).Partition(rec, 3), rec.Partition)
	}
	require.True(t, slices.ContainsFunc(records, func(r *kgo.Record) bool {
		return string(r.Headers[0].Value)+" "+string(r.Headers[1].Value) == "1-invoice.edi desk"
	}))
	send(0, "gets one verdict", "../examples/inbox/2-batch.edi", "--topic", hub, "--scope=acme:edi", "--wait=0")
	f.term(t)
}

// dedupInFolder runs a command in a folder, without naming a configuration.
func dedupInFolder(t *testing.T, dir string, environ []string, args ...string) result {
	t.Helper()
	binary, err := shared.binary()
	require.NoError(t, err)
	var stdout, stderr strings.Builder
	c := exec.CommandContext(t.Context(), binary, args...)
	c.Dir, c.Env, c.Stdout, c.Stderr = dir, rig.Environ(environ), &stdout, &stderr
	if err := c.Run(); err != nil {
		require.ErrorAs(t, err, new(*exec.ExitError))
	}
	return result{code: c.ProcessState.ExitCode(), stdout: stdout.String(), stderr: stderr.String()}
}

//suite:full
func TestRulesThatAreNotInForceAreReported(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	topic, dir := b.plainTopic(t, "edi", nil), t.TempDir()
	b.command(t, nil, slices.Concat([]string{"init", topic, "--set=topics.raw=^(" + topic + ")$"}, flags)...)
	f := b.start(t, 0)
	status := func(text string) string {
		require.NoError(t, os.WriteFile(dir+"/dedup.yaml", []byte(text), 0o600))
		r := dedupInFolder(t, dir, nil, "status", "--server", f.url, "-o", "json")
		require.Contains(t, r.stdout, `"items"`, r.stderr)
		return r.stderr
	}
	const warning = `(?s)not in force.*dedup config activate`
	observing := b.configText(t) + "flows: [{match: 'acme:*', mode: observe}]\n"
	require.Empty(t, status(strings.ReplaceAll(observing, b.group, "other")), "the file of another installation")
	require.Regexp(t, warning, status(observing))
	require.Empty(t, status(b.configText(t)), "the preset is the only rule from here on")
	f.term(t)

	environ := []string{"DEDUP_KAFKA_BROKERS=" + b.brokers[0], "DEDUP_POSTGRES_URL=" + b.db.AppURL, "DEDUP_PROCESSOR_ENABLED=false"}
	// This run ends right after it has loaded its configuration.
	require.Contains(t, dedupInFolder(t, dir, environ, "run", "--no-api").stderr, "using ./dedup.yaml")
}
