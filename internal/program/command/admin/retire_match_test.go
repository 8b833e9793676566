package admin

import (
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"
)

// story describes a mirrored partition. Each letter is a record, and equal letters are equal
// records. The outputs stand at their old offsets: upper case in clean, lower case in duplicates,
// and a dot for none. After a bar the offsets start again, and after a slash a later topic begins.
type story struct {
	mirrored, outputs   string
	parts, files, byKey bool
	item                byte // the record whose open item lacks its output
	backup              int  // its decided offset, or 0 for the current database
}

func (s story) match() match {
	m := matcher{traces: newTraces(keepAll)}
	eras := strings.Split(s.outputs, "/")
	for i, outputs := range eras {
		for run := range strings.SplitSeq(outputs, "|") {
			s.addTraces(&m.traces, i+1-len(eras), run)
		}
	}
	m.traces.index()

	for offset, letter := range []byte(s.mirrored) {
		rec := copied{id: digest{letter}, offset: int64(offset), isPart: s.parts, isFile: s.files}
		if letter == s.item {
			rec.item = "raw/0/1"
		}
		m.take(&rec)
	}
	return m.match
}

func (s story) addTraces(to *traces, era int, outputs string) {
	for offset, letter := range outputs {
		if letter == '.' {
			continue
		}
		delivered := unicode.IsUpper(letter)
		to.add(trace{
			id: digest{byte(unicode.ToLower(letter))}, at: place{era: era, offset: int64(offset)},
			delivered: delivered, inOrder: delivered && !s.byKey, afterBackup: s.backup > 0 && offset > s.backup,
		})
	}
}

func TestFirstRecordInDoubt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		story
		skipped, again, delivered int
	}{
		"complete":                      {story{mirrored: "abc", outputs: "AbC"}, 3, 0, 0},
		"not yet filtered":              {story{mirrored: "abcd", outputs: "AB"}, 2, 0, 0},
		"raw lags":                      {story{mirrored: "ab", outputs: "ABCD"}, 2, 0, 0},
		"raw has lost its start":        {story{mirrored: "cd", outputs: "ABCD"}, 2, 0, 0},
		"transaction markers":           {story{mirrored: "abc", outputs: "A.B.c", parts: true}, 3, 0, 0},
		"no outputs":                    {story{mirrored: "ab"}, 0, 0, 0},
		"a resend has no output":        {story{mirrored: "aa", outputs: "A"}, 1, 1, 1},
		"only the resend has an output": {story{mirrored: "abb", outputs: "A.b"}, 1, 2, 0},
		"likewise, and raw lags":        {story{mirrored: "ab", outputs: "A.b"}, 1, 1, 0},
		"likewise, as the first record": {story{mirrored: "a", outputs: ".a"}, 0, 1, 0},
		"a delivery follows a marker":   {story{mirrored: "abc", outputs: "A.bC"}, 3, 0, 0},
		"an equal record has expired":   {story{mirrored: "aba", outputs: "AAB"}, 2, 1, 1},
		"the mirror has restarted":      {story{mirrored: "abcbcd", outputs: "ABCD"}, 6, 0, 0},
		"a repeated part is the same":   {story{mirrored: "abbcc", outputs: "AB.C", parts: true}, 5, 0, 0},
		"outputs were mirrored twice":   {story{mirrored: "abb", outputs: "AB|.B"}, 2, 1, 1},
		"a repeat follows new records":  {story{mirrored: "abca", outputs: "A"}, 1, 1, 1},

		"a delivery follows a hole":     {story{mirrored: "abcd", outputs: "A.CD"}, 4, 0, 0},
		"the first were never read":     {story{mirrored: "abc", outputs: "..C"}, 3, 0, 0},
		"a repeat may be a hole":        {story{mirrored: "abbc", outputs: "AB.C"}, 4, 0, 0},
		"only a duplicate follows":      {story{mirrored: "abc", outputs: "A.c", parts: true}, 1, 1, 0},
		"the hole has an open item":     {story{mirrored: "abcd", outputs: "A.CD", item: 'b'}, 1, 2, 2},
		"it is newer than the backup":   {story{mirrored: "abcd", outputs: "A.CD", backup: 1}, 1, 2, 2},
		"it is older than the backup":   {story{mirrored: "abcd", outputs: "A.CD", backup: 2}, 4, 0, 0},
		"clean is partitioned by key":   {story{mirrored: "abcd", outputs: "A.CD", byKey: true}, 1, 2, 2},
		"likewise, for a real repeat":   {story{mirrored: "abbc", outputs: "AB.C", byKey: true}, 2, 2, 2},
		"likewise, and nothing is lost": {story{mirrored: "abc", outputs: "AbC", byKey: true}, 3, 0, 0},

		"a failback":                      {story{mirrored: "abcd", outputs: ".....AB/..CD", byKey: true}, 4, 0, 0},
		"of an idle partition":            {story{mirrored: "abc", outputs: "A.C/"}, 3, 0, 0},
		"after records were judged again": {story{mirrored: "abcd", outputs: "A.C/.bcD"}, 4, 0, 0},
		"after a resend of a lost record": {story{mirrored: "anb", outputs: "AB/"}, 1, 1, 1},
		"files have new offsets":          {story{mirrored: "abcd", outputs: ".....AB|..CD", files: true}, 4, 0, 0},
	} {
		got := c.match()
		require.Equal(t, []int{c.skipped, c.again, c.delivered}, []int{got.skipped, got.again, got.delivered}, name)
		require.EqualValues(t, c.skipped, got.start, name)
	}
}

// longPartition matches 1,000 delivered records, of which raw has the first mirrored ones.
func longPartition(keep, mirrored int) *matcher {
	id := func(i int) digest { return digest{byte(i), byte(i >> 8)} }
	m := &matcher{traces: newTraces(keep)}
	for i := range 1000 {
		m.traces.add(trace{id: id(i), at: place{offset: int64(i)}, millis: int64(i), delivered: true, inOrder: true})
	}
	m.traces.index()
	for i := range mirrored {
		m.take(&copied{id: id(i), offset: int64(i), millis: int64(i)})
	}
	return m
}

func TestOnlyTheNewestTracesAreKept(t *testing.T) {
	t.Parallel()
	m := longPartition(10, 995)
	require.Less(t, len(m.traces.all), 20)
	require.Equal(t, 995, m.skipped)
	require.False(t, m.inexact)

	require.True(t, longPartition(10, 500).inexact, "raw lags by more than the kept traces")
	require.Equal(t, 500, longPartition(800, 500).skipped)
}

func TestIncompleteFilesAreForgotten(t *testing.T) {
	t.Parallel()
	complete := newTraces(10)
	partial := incompleteFiles{files: map[oldFile]*partsFound{}}
	for i := range int64(1000) {
		file := trace{at: place{offset: i}, millis: i}
		partial.add(&complete, file, 1, 2)
		partial.add(&complete, file, 1, 2)
		if i%2 == 0 {
			partial.add(&complete, file, 2, 2)
		}
	}

	require.Less(t, len(partial.files), 25)
	require.NotEmpty(t, complete.all)
	for _, file := range complete.all {
		require.Zero(t, file.at.offset%2, "a file that lacks a part")
	}
}
