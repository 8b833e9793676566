package cli

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/program/command/files"
	"dedupledger/internal/program/command/try"
)

const sampleInbox = "../../../examples/inbox"

func folderOf(t *testing.T, texts map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range texts {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return dir
}

func tryFiles(t *testing.T, code int, args ...string) (r try.FileReport) {
	t.Helper()
	o := call{}.run(t, append([]string{"try", "-o", "json"}, args...)...)
	require.Equal(t, code, o.code, o.stderr)
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &r))
	return r
}

func TestTryPrintsWhatTheReadmeShows(t *testing.T) {
	t.Parallel()
	readme, err := os.ReadFile("../../../README.md")
	require.NoError(t, err)
	o := call{}.run(t, "try", sampleInbox)
	require.Equal(t, exitDone, o.code, o.stderr)
	require.Contains(t, string(readme), "$ dedup try examples/inbox\n"+strings.ReplaceAll(o.stdout, "../../../", "")+"```")
}

func TestTryNamesBadFilesAndGoesOn(t *testing.T) {
	t.Parallel()
	dir := folderOf(t, map[string]string{
		".hidden": interchange, "a.zip": "PK\x03\x04....", "binary": "\x89PNG\x00\x01", "empty": "", "huge": "", "y": interchange, "z": interchange,
	})
	require.NoError(t, os.Truncate(dir+"/huge", 1<<32))
	require.NoError(t, os.Symlink(".", dir+"/loop"))
	r := tryFiles(t, exitDone, dir)
	require.Equal(t, try.Verdicts{New: 2, Seen: 1, Invalid: 3}, r.Verdicts)
	for i, cause := range map[int]string{0: "damaged", 2: "empty", 3: "max_record_bytes"} {
		require.Contains(t, r.Documents[i].Cause, cause)
	}
	require.Len(t, r.Skipped, 2)
	require.True(t, r.Complete)

	require.NoError(t, os.Symlink("none", dir+"/broken"))
	again := tryFiles(t, exitFailed, dir)
	require.Equal(t, r.Verdicts, again.Verdicts)
	require.False(t, again.Complete)
	require.Equal(t, exitFailed, call{}.run(t, "try", t.TempDir()).code)
}

//nolint:paralleltest // changes the working directory
func TestFileNamesStayText(t *testing.T) {
	const control = "a\x1b[2J\u202e\n.edi"
	t.Chdir(folderOf(t, map[string]string{"=1+1;@x": interchange, control: interchange, "." + control: "", "word": ""}))
	for _, args := range [][]string{{"try", "."}, {"try", ".", "-o", "csv"}, {"try", ".", "-o", "json"}, {"diff", control, control}, {"try", "./x" + control}} {
		o := call{}.run(t, args...)
		require.Contains(t, o.stdout+o.stderr, `[2J\u202e\n.edi`, args)
		require.NotContains(t, o.stdout+o.stderr, "\x1b", args)
	}
	rows, err := csv.NewReader(strings.NewReader(call{}.run(t, "try", ".", "-o", "csv").stdout)).ReadAll()
	require.NoError(t, err)
	require.Len(t, rows, 5)
	require.Equal(t, "'=1+1;'@x", rows[1][0])
	require.Contains(t, rows[2], rows[1][0], "as the original")
	for i, want := range []string{"outcome", "delivered", "resend", "unreadable", ""} {
		require.Equal(t, want, rows[i][14])
	}

	require.Contains(t, call{}.run(t, "try", "word").stdout, "word", "without Kafka, a bare word names the file")
}

func TestTryComparesWithTheLastDeliveredVersion(t *testing.T) {
	t.Parallel()
	dir := folderOf(t, map[string]string{
		"a.jsonl":   strings.Join([]string{`{"id":1,"n":1}`, `{"id":1,"n":2}`, `{"id":1,"n":3}`, `{"id":1,"n":3}`, `{"id":`, `{"id":1,"n":1}`}, "\n"),
		"pass.yaml": "flows: [{match: 'a:b', extractors: [json], json_pointers: [/id], on_drift: pass}]",
	})
	r := tryFiles(t, exitDone, dir+"/a.jsonl", "--id", "/id")
	require.Equal(t, try.Verdicts{New: 1, Seen: 1, Drift: 3, Invalid: 1}, r.Verdicts)
	require.Equal(t, "n 1 → 3", r.Documents[2].Changes[0].String())

	r = tryFiles(t, exitDone, dir+"/a.jsonl", "-c", dir+"/pass.yaml", "--scope", "a:b")
	require.Equal(t, "n 2 → 3", r.Documents[2].Changes[0].String())
	require.Equal(t, []int{3, 1}, []int{r.Documents[3].Original.Line, r.Documents[5].Original.Line})

	r = tryFiles(t, exitDone, sampleInbox, "-c", dir+"/pass.yaml")
	require.Len(t, r.Documents, r.Files, "this configuration does not split")
	require.Len(t, r.Warnings, 1)
}

func TestTryFilesSaysWhatItLeftUndone(t *testing.T) {
	t.Parallel()
	dir := folderOf(t, map[string]string{"1": `{"id":1}`, "2": `{"id":1,"n":2}`, "3": `{"id":3}`})
	o, err := (&tryCommand{program: &program{stderr: io.Discard}, keys: []string{"/id"}}).configureFiles()
	require.NoError(t, err)
	o.Listing = &files.Listing{Paths: []string{dir + "/1", dir + "/2", dir + "/gone", dir + "/3"}}
	o.Progress = func(string, int64, int64) { require.NoError(t, os.WriteFile(dir+"/1", []byte(`{"id":9}`), 0o600)) }
	r, err := try.Files(t.Context(), o)
	require.NoError(t, err)
	require.Contains(t, r.Documents[1].Summary, "changed during the run")
	require.Equal(t, 1, files.Failures(r.Skipped))
	require.Equal(t, 3, r.Files, "a skipped file was not read")

	o.MaxDocuments = 1
	r, err = try.Files(t.Context(), o)
	require.ErrorContains(t, err, "limit")
	require.Len(t, r.Documents, 1)

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = try.Files(ctx, o)
	require.ErrorIs(t, err, context.Canceled)
}

func TestTryNamesLenient(t *testing.T) {
	t.Parallel()
	order, err := os.ReadFile(sampleInbox + "/5-order.x12")
	require.NoError(t, err)
	dir := folderOf(t, map[string]string{"a": strings.ReplaceAll(string(order), " ", ""), "b": strings.Replace(interchange, "77001", "7", 1)})
	for _, d := range tryFiles(t, exitDone, dir).Documents {
		require.Contains(t, d.Cause, "--lenient")
	}
	require.Equal(t, try.Verdicts{New: 2}, tryFiles(t, exitDone, dir, "--lenient").Verdicts)
}

func TestTrySaysWhyAKeyFindsNothing(t *testing.T) {
	t.Parallel()
	dir := folderOf(t, map[string]string{"a.jsonl": "# export\n{\"id\":1}\n", "b.csv": "id;total\n1;2\n"})
	r := tryFiles(t, exitDone, dir, sampleInbox+"/2-batch.edi", sampleInbox+"/3-invoice.xml", "--id", "/id")
	require.Equal(t, try.Verdicts{New: 1, Invalid: 4}, r.Verdicts)
	for _, i := range []int{0, 2, 3, 4} {
		require.Contains(t, r.Documents[i].Cause, "Not JSON")
	}
	require.Contains(t, r.Documents[3].Cause, "--id")
	require.Empty(t, r.Warnings, "splitting the batch would not help")
}

func TestTryFindsCopiesOfPlainPDFs(t *testing.T) {
	t.Parallel()
	const pdf = "%PDF-1.4\n1 0 obj\n<</Type/Catalog>>\nendobj\nxref\n0 2\n0000000000 65535 f \n0000000009 00000 n \n" +
		"trailer\n<</Size 2/Root 1 0 R>>\nstartxref\n42\n%%EOF\n"
	dir := folderOf(t, map[string]string{"a.pdf": pdf, "b.pdf": pdf})
	require.Equal(t, try.Verdicts{New: 1, Drift: 1}, tryFiles(t, exitDone, dir).Verdicts)

	known := folderOf(t, map[string]string{"dedup.yaml": "{preset: hub, formats: known}"}) + "/dedup.yaml"
	require.Contains(t, tryFiles(t, exitDone, dir, "-c", known).Documents[0].Cause, "--id content")
	require.Regexp(t, `b\.pdf repeats \S+a\.pdf\n`, call{}.run(t, "try", dir, "--id", "content").stdout)
}

func TestLinkToAnOuterFolderIsALoop(t *testing.T) {
	t.Parallel()
	dir := folderOf(t, map[string]string{"outside.edi": interchange})
	for _, name := range []string{"inbox", "in"} {
		require.NoError(t, os.Mkdir(filepath.Join(dir, name), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name, "a.edi"), []byte(interchange), 0o600))
	}
	require.NoError(t, os.Symlink("..", dir+"/inbox/up"))
	require.NoError(t, os.Symlink("../in", dir+"/inbox/beside"))
	r := tryFiles(t, exitDone, dir+"/inbox")
	require.Equal(t, 2, r.Files)
	require.Len(t, r.Skipped, 1)
	require.Equal(t, dir+"/inbox/up", r.Skipped[0].File)
	require.Equal(t, 3, tryFiles(t, exitDone, dir+"/inbox/up").Files, "a named link is followed")
}

func TestDiffOfTwoFiles(t *testing.T) {
	t.Parallel()
	o := call{}.run(t, "diff", sampleInbox+"/3-invoice.xml", sampleInbox+"/4-reminder.xml", "-o", "json")
	require.Equal(t, exitDone, o.code, o.stderr)
	var d client.Diff
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &d))
	require.True(t, d.Changes[0].BankAccount)
	require.Equal(t, "DueDate 2026-12-05 → 2026-11-20", d.Changes[1].String())
	binary := folderOf(t, map[string]string{"a": "\x00\x01"}) + "/a"
	require.Equal(t, exitFailed, call{}.run(t, "diff", sampleInbox+"/3-invoice.xml", binary).code)
}

func TestFileCommandsRefuseBadArguments(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"try ./none": "no such file", "try . --since 1h": "--since", "try . --id record-key": "no record key", "try . --order size": "name or time",
		"try . --scope acme": "tenant:flow", "try orders --order time": "for files", "try orders -o csv": "for files",
		"diff none diff.go": "no such file", "diff . diff.go": "directory", "diff diff.go": "two files", "diff a/0/1 none": "no such file",
		"demo none": "no such file",
	} {
		o := call{}.run(t, strings.Fields(args)...)
		require.Equal(t, exitUsage, o.code, args)
		require.Contains(t, o.stderr, want, args)
	}
}

func TestWatchRefusesBadFlags(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--done d":                         "needs --watch",
		"--watch":                          "--done",
		"--watch --done d more":            "one folder",
		"--watch --done d --wait 1s":       "--wait",
		"--watch --done d --exclude a[":    "syntax error",
		"--watch --done d --scope {x}:as2": "not tenant:flow",
	} {
		o := call{}.run(t, strings.Fields("send in "+args)...)
		require.Equal(t, exitUsage, o.code, args)
		require.Contains(t, o.stderr, want, args)
	}
}
