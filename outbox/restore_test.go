package outbox_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

// issue puts five messages of each type, and returns their keys and X12 group numbers.
func (f fixture) issue(partner, payload string, types ...string) (numbers []string) {
	for _, kind := range types {
		for range 5 {
			r, err := f.try(outbox.Message{Partner: partner, Intention: testbed.Name(), Type: kind, Payload: []byte(payload)})
			require.NoError(f.t, err)
			numbers = append(numbers, testbed.Value[[]string](f.t, f.pool, "select array_prepend(key, groups) from dedup_outbox where id = $1", r.ID)...)
		}
	}
	return numbers
}

// backUp copies the outbox, and returns a function that restores it.
func (f fixture) backUp() (restore func()) {
	testbed.Exec(f.t, f.pool, "create table old_counters as table dedup_outbox_counter")
	last := testbed.Value[int](f.t, f.pool, "select coalesce(max(id), 0) from dedup_outbox")
	return func() {
		testbed.Exec(f.t, f.pool, "delete from dedup_outbox where id > $1", last)
		testbed.Exec(f.t, f.pool, "delete from dedup_outbox_counter; insert into dedup_outbox_counter table old_counters")
	}
}

func (f fixture) skip(partner string, n int64) []string {
	partners, err := outbox.SkipCounters(f.t.Context(), f.pool, partner, n)
	require.NoError(f.t, err)
	return partners
}

func TestSkipAfterARestoreReusesNoNumber(t *testing.T) {
	t.Parallel()
	agreements := []outbox.Agreement{
		{Partner: "dated", Envelope: outbox.EDIFACT, KeyFormat: "{type}{yymmdd}{counter}", CounterDigits: 5},
		{Partner: "groups", Envelope: outbox.X12},
		{Partner: "shared", Envelope: outbox.HTTP, KeyFormat: outbox.TypeDateCounter, CounterDigits: 4},
		{Partner: "typed", KeyFormat: "{type}{counter}", CounterStart: 4712},
		{Partner: "unused", Envelope: outbox.EDIFACT, CounterDigits: 14},
	}
	f := setup(t, append(agreements, outbox.Agreement{Partner: "uuid"})...)
	issue := func(partners []outbox.Agreement, types ...string) (numbers []string) {
		for _, a := range partners {
			for _, n := range f.issue(a.Partner, map[bool]string{true: x12Order("", ""), false: edifact}[a.Envelope == outbox.X12], types...) {
				numbers = append(numbers, a.Partner+" "+n)
			}
		}
		return numbers
	}
	used := issue(agreements[:4], "ORD")
	restore := f.backUp()
	used = append(used, issue(agreements, "ORD", "INV")...)
	restore()
	require.Equal(t, []string{"dated", "groups", "shared", "typed", "unused"}, f.skip("", 20))
	for _, number := range issue(agreements, "ORD", "INV") {
		require.NotContains(t, used, number)
	}
}

func TestSkipLimits(t *testing.T) {
	t.Parallel()
	shared := func(partner string) outbox.Agreement {
		return outbox.Agreement{Partner: partner, Envelope: outbox.HTTP, KeyFormat: "S{counter}", CounterDigits: 18}
	}
	f := setup(t, shared("s1"), shared("s2"), outbox.Agreement{Partner: "narrow", KeyFormat: outbox.Counter, CounterDigits: 2, CounterStart: 10},
		outbox.Agreement{Partner: "dated", KeyFormat: "{date}-{counter}", CounterDigits: 3})
	f.put("s1", "1")
	for n, cause := range map[int64]string{0: "at least 1", 90: "narrow has only 90"} {
		_, err := outbox.SkipCounters(t.Context(), f.pool, "", n)
		require.ErrorIs(t, err, outbox.ErrInvalid)
		require.ErrorContains(t, err, cause)
	}
	f.skip("", 40)
	f.skip("", 40)
	require.Equal(t, "S000000000000000082", f.put("s2", "1"), "a shared counter advances once")
	require.Equal(t, "90", f.put("narrow", "1"))
	require.Equal(t, []string{"narrow"}, f.skip("narrow", 20))
	require.Equal(t, "21", f.put("narrow", "2"), "the counter wraps")
	testbed.Exec(t, f.pool, "update dedup_outbox_agreement set skip_day = skip_day - 1")
	require.Regexp(t, "-001$", f.put("dated", "1"), "a later day has all its numbers")
}
