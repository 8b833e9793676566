package consumer

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/program"
)

// transmission is one sending of a file, which its partner may retry.
type transmission struct {
	flow     string
	id       int
	contents string
}

func (x transmission) record() *kgo.Record {
	id := []byte(fmt.Sprint(x.id))
	rec := &kgo.Record{Key: []byte("acme:" + x.flow), Value: []byte(x.contents)}
	if x.flow == "as2" {
		rec.Headers = []kgo.RecordHeader{{Key: "AS2-From", Value: []byte("ALPHA")}, {Key: "Message-ID", Value: id}}
	} else {
		rec.Headers = []kgo.RecordHeader{{Key: "dedup-transfer-id", Value: id}}
	}
	return rec
}

// packed is the record with other bytes each time.
func (x transmission) packed(t *testing.T, n int) *kgo.Record {
	t.Helper()
	var value bytes.Buffer
	w := gzip.NewWriter(&value)
	w.Name = fmt.Sprint(n)
	_, err := w.Write([]byte(x.contents))
	require.NoError(t, err)
	require.NoError(t, w.Close())

	rec := x.record()
	rec.Value = value.Bytes()
	return rec
}

func (h *lifeHub) produceRecords(records ...*kgo.Record) {
	require.NoError(h.t, h.kafka.ProduceSync(h.t.Context(), records...).FirstErr())
	for _, rec := range records {
		h.sent = append(h.sent, &arrival{Record: rec})
	}
}

// outcomes sends files, and returns their statuses and reasons.
func (h *lifeHub) outcomes(files ...transmission) []string {
	first, all := len(h.sent), make([]string, len(files))
	for _, x := range files {
		h.produceRecords(x.record())
	}
	for _, out := range h.next(len(files)) {
		all[int(h.sourceOf(out).Offset)-first] = headersOf(out)["dedup-status"] + " " + headersOf(out)["dedup-reason"]
	}
	return all
}

func newFileHub(t *testing.T) *lifeHub {
	t.Helper()
	path, err := program.Path()
	require.NoError(t, err)

	h := &lifeHub{t: t, items: map[int64]bool{}}
	h.install(path)
	return h
}

// startRound starts a filter with the rules of a round.
func (h *lifeHub) startRound(round int) {
	h.round = round
	require.NoError(h.t, h.config().Write(h.program.Config))
	h.activate()
	h.start()
}

// releaseEach releases the open items by their addresses. A filter would send only one of the equal copies.
func (h *lifeHub) releaseEach() {
	args := []string{"release", "--reason", "daily orders", "--server", h.filter.URL}
	h.readItems()
	for _, a := range h.sent {
		if a.open {
			args = append(args, fmt.Sprintf("%s/0/%d", a.Topic, a.Offset))
		}
	}
	h.command(args...)
}

// If the clerk releases every item, the consumer gets each transmission exactly once. Nearly all
// have one content, so that its row has more duplicates than it keeps events.
func TestEachTransmissionOfAnUnknownFileArrivesOnce(t *testing.T) {
	t.Parallel()
	h, random := newFileHub(t), rand.New(rand.NewPCG(*firstSeed, 6))
	h.activate()
	backup := h.copyOf(h.db, h.db.Name+"_backup")

	var sent []transmission // by offset
	received := map[transmission]int{}
	consume := func(n int) {
		for _, out := range h.next(n) {
			if out.Topic == h.id.Clean("edi") {
				require.NotContains(t, headersOf(out), "dedup-version-of")
				received[sent[h.sourceOf(out).Offset]]++
			}
		}
	}

	const perRound = 70
	for round := range 3 {
		for range perRound {
			x := transmission{[]string{"as2", "sftp"}[random.IntN(2)], len(sent), fmt.Sprint("item;", random.IntN(8)/7)}
			if len(sent) > 0 && random.IntN(3) > 0 {
				x = sent[random.IntN(len(sent))]
			}
			sent = append(sent, x)
			h.produceRecords([]*kgo.Record{x.record(), x.packed(t, len(sent))}[random.IntN(2)])
		}

		h.start()
		consume(1)
		require.NoError(t, h.filter.Kill())
		h.start()
		consume(perRound - 1)
		require.NoError(t, h.filter.Ready(t.Context()))

		if round != 1 { // those items must survive the restore
			h.releaseEach()
			transmissions := map[transmission]bool{}
			for _, x := range sent {
				transmissions[x] = true
			}
			consume(len(transmissions) - len(received))
		}
		if round == 2 {
			require.Equal(t, []string{"SEEN "}, h.outcomes(sent[0]), "no further release comes before it")
		}
		require.NoError(t, h.filter.Terminate(t.Context()))
		if round == 1 {
			h.restore(backup)
		}
	}

	for _, x := range sent {
		require.Equal(t, 1, received[x], x)
	}
	h.readItems()
	require.False(t, slices.ContainsFunc(h.sent, func(a *arrival) bool { return a.open }))
}

func TestTypesChangeBetweenAFileAndItsResend(t *testing.T) {
	t.Parallel()
	const isNew, seen, equal = "NEW ", "SEEN ", "DRIFT drift.equal_file"
	h := newFileHub(t)
	h.start()
	declare := func(types string) {
		require.NoError(t, h.filter.Terminate(t.Context()))
		c := h.config()
		c.Settings["document_types"] = types
		require.NoError(t, c.Write(h.program.Config))
		h.activate()
		h.start()
	}
	files := func(flow string, id int, n string) []transmission {
		return []transmission{{flow, id, "stock;" + n}, {flow, id + 1, "balance;" + n}, {flow, id + 2, `{"invoice":"R-` + n + `"}`}}
	}

	require.Equal(t, []string{isNew, isNew, isNew}, h.outcomes(files("as2", 10, "1")...))
	require.Equal(t, []string{equal, equal, equal}, h.outcomes(files("as2", 20, "1")...))
	require.NoError(t, h.filter.Ready(t.Context()))
	h.command("dismiss", "--partner", "ALPHA", "--reason", "a loop", "--server", h.filter.URL)

	declare(`[{name: stock, starts_with: stock, class: state}, {name: balance, starts_with: balance, class: once},` +
		`{name: bill, members: [invoice], number: /invoice, class: money}]`)
	require.Equal(t, []string{"SEEN alias", seen, seen}, h.outcomes(files("as2", 10, "1")...))
	require.Equal(t, []string{isNew, seen, seen}, h.outcomes(files("sftp", 30, "1")...))
	require.Equal(t, []string{isNew, isNew, isNew}, h.outcomes(files("sftp", 40, "2")...))
	require.Equal(t, []string{seen, seen, seen}, h.outcomes(files("sftp", 40, "2")...))

	t.Log("an import gives the earlier invoice its number")
	archived := filepath.Join(t.TempDir(), "1.json")
	require.NoError(t, os.WriteFile(archived, []byte(`{"invoice":"R-1"}`), 0o600))
	h.command("import", "--documents", archived, "--scope", "acme:as2")
	require.Contains(t, h.outcomes(transmission{"as2", 45, `{"invoice":"R-1","total":2}`})[0], "DRIFT hash.")

	declare("[]")
	require.Equal(t, []string{seen, seen, seen}, h.outcomes(files("sftp", 40, "2")...))
	require.Equal(t, []string{equal, seen}, h.outcomes(files("as2", 50, "2")[1:]...))
}

func TestTransportIDsStayKnownWhenAFlowBecomesAChannel(t *testing.T) {
	t.Parallel()
	h := newFileHub(t)
	h.vanJoins = 1
	files := []transmission{{"van", 1, "item;3"}, {"sftp", 2, "item;3"}}

	h.startRound(0)
	require.Equal(t, []string{"NEW ", "NEW "}, h.outcomes(files...))
	require.NoError(t, h.filter.Terminate(t.Context()))

	h.startRound(1)
	require.Equal(t, []string{"SEEN ", "SEEN "}, h.outcomes(files...))
	require.Equal(t, []string{"DRIFT drift.other_document"}, h.outcomes(transmission{"van", 1, "item;30"}))
	require.Equal(t, []string{"DRIFT drift.equal_file"}, h.outcomes(transmission{"van", 2, "item;3"}))
	require.Equal(t, []string{"SEEN "}, h.outcomes(transmission{"van", 2, "item;3"}))
}

func TestOneFilesLoopIsDismissedAtOnce(t *testing.T) {
	t.Parallel()
	h := newFileHub(t)
	h.start()
	require.NoError(t, h.filter.Ready(t.Context()))

	h.produceRecords(transmission{"sftp", 0, "loop"}.record())
	key := headersOf(h.next(1)[0])["dedup-key"]
	for id, contents := range []string{"loop", "loop", "order", "order"} {
		h.outcomes(transmission{"sftp", 1 + id, contents})
	}

	listed := h.command("review", "--key", key, "-o", "jsonl", "--server", h.filter.URL)
	require.Equal(t, 2, strings.Count(listed, "drift.equal_file"), listed)
	h.command("dismiss", "--key", key, "--reason", "a loop", "--server", h.filter.URL)
	h.readItems()
	require.Equal(t, map[int64]bool{4: true}, h.items)

	_, err := h.program.Command(t.Context(), "dismiss", "--key", key, "--dry-run", "--server", h.filter.URL)
	require.ErrorContains(t, err, "no open item")
	_, err = h.program.Command(t.Context(), "release", "--key", key, "--reason-code", "drift.equal_file", "--dry-run", "--server", h.filter.URL)
	require.ErrorContains(t, err, "no open item")
}

func TestKeysWithoutANumberAreReopenedOnTheirChannel(t *testing.T) {
	t.Parallel()
	h := newFileHub(t)
	h.start()
	require.NoError(t, h.filter.Ready(t.Context()))

	for _, contents := range []string{"item;3", "STX=ANA:1+501:A+502:B+261102:093000+1++INVFIL'MHD=1+INVOIC:9'MTR=2'END=1'"} {
		file := transmission{"sftp", 1, contents}
		h.produceRecords(file.record())
		key := headersOf(h.next(1)[0])["dedup-key"]

		for n, typed := range []string{key, strings.TrimSuffix(key, "/flow:sftp")} {
			require.Contains(t, h.command("explain", "acme:sftp", typed, "--server", h.filter.URL), key)
			h.command("reopen", "acme:sftp", typed, "--reason", fmt.Sprint("incident ", n), "--server", h.filter.URL)
			require.Equal(t, []string{"NEW ", "SEEN "}, h.outcomes(file, file), typed)
		}
	}
}
