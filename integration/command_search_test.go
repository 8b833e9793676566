package integration

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

func TestSearchFindsWhatPeopleKnow(t *testing.T) {
	t.Parallel()
	const invoice, slashed = "ubl:inv/vat:DE1/RE-2026-0042/2026-11-02", "ubl:inv/vat:DE1/RE%2F2026%2F7/2026-11-02"
	b := newAPIBundle(t, setup{Flows: `- {match: "acme:as2", key: "ubl:*", namespace: invoices}`})
	f := b.serve(t)
	m, file := order("acme:as2", "77001", 5), filepath.Join(t.TempDir(), "77001.edi")
	require.NoError(t, os.WriteFile(file, m.Value, 0o600))
	for _, key := range []string{invoice, slashed, m.Want.Key, "order-1", "177001"} {
		require.Equal(t, "NEW", f.check(t, "", "acme:as2", key, shaOne).verdict())
	}
	b.asOwner(t, `select dedup_month(now() - interval '45 days')`)
	b.asOwner(t, `update dedup_ledger set first_seen_at = now() - interval '45 days' where key = $1`, m.Want.Key)
	for args, want := range map[string]string{
		"RE-2026-0042":                         invoice,
		"re-2026-0042 --scope acme:as2":        invoice,
		"RE-2026-0042 --scope acme:as4":        "",
		"RE-2026-0042 --tenant beta":           "",
		"77001":                                m.Want.Key,
		"order-*":                              "hdr:order-1",
		"ubl:inv/vat:DE1/RE/2026*":             slashed,
		"ubl:inv/vat:DE1/RE/2026/7/2026-11-02": slashed,
		"--file FILE":                          m.Want.Key,
	} {
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			require.ElementsMatch(t, strings.Fields(want), b.csv(t, f, strings.Fields("search --thorough "+strings.Replace(args, "FILE", file, 1))...)["key"])
		})
	}
	require.Equal(t, invoice, items(t, f.asked(t, "/v1/registrations", "q", "RE-2026-0042", "thorough", "true"))[0]["key"])
	require.Regexp(t, `Nothing found from \d{4}-.* to \d{4}-.*\n.*key hdr:4711\n.*keys with the field 4711`, b.try(t, f.server(), "search", "4711", "--thorough").stderr)
	require.Contains(t, b.try(t, f.server(), "search", "--sha256", strings.Repeat("0", 64)).stderr, "A hash finds only the same bytes")
	require.Contains(t, b.try(t, f.server(), "search", strings.Repeat("0", 64)).stderr, "use --sha256")
	require.Regexp(t, `Counted from \d{4}-.* to \d{4}-`, b.try(t, f.server(), "report").stderr)
}

//suite:full
func TestSearchSaysWhatBecameOfEachCopy(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0)
	stamp := time.Now().Add(-6 * time.Hour).Truncate(time.Second).UTC()
	first, changed := order("acme:edifact", "77001", 5), order("acme:edifact", "77001", 6)
	dead := message{Key: "acme:edifact", Value: []byte("no key in here"), Want: want{Code: "key.not_found"}}
	sent := []message{first, first, changed, dead}
	for i := range sent {
		sent[i].Time = stamp.Add(time.Duration(i) * time.Hour)
	}
	o.resent(t, "release", o.feed(t, sent...)[2].String())

	file := filepath.Join(t.TempDir(), "dead.txt")
	require.NoError(t, os.WriteFile(file, dead.Value, 0o600))
	found := o.try(t, o.f.server(), "search", "--file", file)
	require.Regexp(t, `INVALID +acme:edifact +unreadable, awaits review +key.not_found`, found.stdout)
	require.NotContains(t, found.stderr, "Nothing found")
	require.Contains(t, o.try(t, o.f.server(), "search", "--file", file, "--tenant", "beta").stderr, "Nothing found")
	require.Contains(t, o.try(t, o.f.server(), "search", "--file", file, "-o", "csv").stderr, "--copies")

	hash := fmt.Sprintf("%x", sha256.Sum256(changed.Value))
	require.Regexp(t, `DRIFT .* released by an operator`, o.command(t, o.f.server(), "search", "--sha256", hash))
	require.Regexp(t, `(?s)FIRST SEEN.*77001.*DRIFT .* released`, o.command(t, o.f.server(), "search", "77001", "--thorough"))

	copies := o.csv(t, o.f, "search", first.Want.Key, "--copies", "--scope", "acme:edifact")
	require.ElementsMatch(t, []string{"released", "duplicate"}, copies["outcome"])
	require.NotContains(t, o.try(t, o.f.server(), "search", first.Want.Key, "--copies").stderr, "only counted")
	byPrefix := o.try(t, o.f.server(), "search", first.Want.Key[:len(first.Want.Key)-1]+"*", "--copies")
	require.Contains(t, byPrefix.stderr, "whole key")
	require.Equal(t, 1, byPrefix.code)
	o.asOwner(t, `update dedup_ledger set retry_count = 129`)
	partial := o.try(t, o.f.server(), "search", first.Want.Key, "--copies")
	require.Contains(t, partial.stderr, "only 2 of 129")
	require.Equal(t, 1, partial.code)
	row := o.csv(t, o.f, "search", first.Want.Key)
	require.Equal(t, []string{"acme"}, row["tenant"])
	require.Contains(t, first.Want.Key, "edifact:"+row["partner"][0]+"/")
	var stamps []time.Time
	for _, text := range append(row["recordTime"], copies["recordTime"]...) {
		at, err := time.Parse(time.RFC3339, text)
		require.NoError(t, err)
		stamps = append(stamps, at)
	}
	require.ElementsMatch(t, []time.Time{sent[0].Time, sent[1].Time, sent[2].Time}, stamps)

	page := o.f.asked(t, "/v1/registrations", "key", first.Want.Key, "limit", "1")
	require.Len(t, items(t, o.f.asked(t, "/v1/sightings", "key", first.Want.Key, "cursor", page["copiesNext"].(string))), 1)
}

// TestSearchFindsDocumentsAndLongKeys searches by the numbers that people know.
func TestSearchFindsDocumentsAndLongKeys(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Topics: []string{"mixed"}, Partitions: 1, Flows: `- {match: "acme:edi", aliases: [document]}`})
	const alias = "document:A/B/INVOIC:380/RE-2026-0042/2026/9"
	lab := "LAB" + strings.Repeat(".2.16.840", 25)
	full := "hl7:" + lab + "/HUB/ORU:R01/M17"
	long := msgkey.Version3.Shorten(full)
	invoice := message{
		Key:   "acme:edi",
		Value: []byte("UNB+UNOC:3+A+B+261102:0930+7'UNH+1+INVOIC:D:96A:UN'BGM+380+RE-2026-0042+9'DTM+137:20261102:102'UNT+4+1'UNZ+1+7'"),
		Want:  want{Key: "edifact:A/B/7", Aliases: []string{alias}, Window: builtinWindow("edifact:")},
	}
	b.produce(t, invoice, invoice, message{
		Key:   "acme:lab",
		Value: []byte("MSH|^~\\&|" + lab + "||HUB||202611020930||ORU^R01|M17|P|2.5\rPID|1\r"),
		Want:  want{Key: long},
	})
	f := b.start(t, 0)
	b.check(t)
	for text, key := range map[string]string{"RE-2026-0042": alias, "M17": long, full: long} {
		require.Contains(t, b.command(t, nil, "search", text, "--server", f.url, "-o", "jsonl"), key, text)
	}
	require.Contains(t, b.command(t, nil, "search", "RE-2026-0042", "--server", f.url), "SEEN")
	require.Contains(t, b.command(t, nil, "search", "RE-2026-0042", "--copies", "--server", f.url, "-o", "jsonl"), invoice.Want.Key)
	f.term(t)
	b.checkStopped(t)
}
