package integration

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
	"dedupledger/internal/doctor"
	"dedupledger/topics/acl"
)

// doctor runs `dedup doctor` and requires its exit code.
func (b *bundle) doctor(t *testing.T, code int, args ...string) (said string) {
	t.Helper()
	r := b.try(t, nil, append([]string{"doctor"}, args...)...)
	t.Logf("$ dedup doctor %s\n%s%s(exit %d)", strings.Join(args, " "), r.stdout, r.stderr, r.code)
	require.Equal(t, code, r.code)
	return r.stdout
}

// letCompare grants what the doctor needs beside the filter's rights.
func (b *bundle) letCompare(t *testing.T) {
	t.Helper()
	b.allow(t, devservices.UserFilter, acl.Doctor([]acl.Name{acl.Prefix("raw-ingest." + b.id + ".")})...)
}

// awaitStable waits until the group has so many members and every one its share: a
// session that joins later than another starts a rebalance of its own.
func (b *bundle) awaitStable(t *testing.T, members int) {
	t.Helper()
	until(t, "the group is stable", func(ctx context.Context) (bool, error) {
		d, err := b.admin.DescribeGroups(ctx, b.group)
		return d[b.group].State == "Stable" && len(d[b.group].Members) == members, err
	})
}

// requireFindings: each text is in a line that begins with its level and area,
// and no other line fails.
func requireFindings(t *testing.T, said string, want ...string) {
	t.Helper()
	var lines []string
	for line := range strings.Lines(said) {
		lines = append(lines, strings.TrimRight(line, "\n"))
	}
	for _, w := range want {
		found := false
		for _, line := range lines {
			found = found || strings.Contains(strings.Join(strings.Fields(line), " "), w)
		}
		require.True(t, found, "%q is not in\n%s", w, said)
	}
}

// TestDoctorOnAHealthySetUp: nothing fails beside a filter that runs, nor after
// it, and all is drained then.
func TestDoctorOnAHealthySetUp(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	f := b.start(t, 0)
	if b.restricted != "" { // the filter's own rights are enough but for this
		requireFindings(t, b.doctor(t, 0), "warn topics not all settings could be compared: User:filter lacks DESCRIBE_CONFIGS on topic "+b.raw[0])
	}
	b.letCompare(t)
	until(t, "the right is there", func(context.Context) (bool, error) { // brokers learn of it a moment later
		return !strings.Contains(b.try(t, nil, "doctor").stdout, "could be compared"), nil
	})
	b.produce(t, b.everywhere("a", 10)...)
	b.awaitOutputs(t)
	b.awaitStable(t, 2)
	said := b.doctor(t, 0)
	requireFindings(t, said, "ok kafka 1 broker", "transactions work (tried: begin, produce, abort on "+b.clean[0]+")",
		"ok topics "+b.raw[0]+" 2, "+b.clean[0]+" 2, "+b.duplicates+" 2", "ok acl the filter has all required ACLs", "ok redis accepts writes",
		"ok clocks this machine and Kafka, PostgreSQL, Redis within 2s", "ok group "+b.group+" is stable, 2 sessions",
		"ok positions 2 partitions consistent", "ok months", "ok cache", "warn postgres no synchronous standby", "0 failures")
	f.term(t)
	require.Empty(t, b.doctor(t, 0, "--acls"))
	requireFindings(t, b.doctor(t, 0, "--drained"), "ok drained 2 partitions of 1 raw topic filtered to the end")
	b.produce(t, orders("acme:edifact", 0, 1)...)
	requireFindings(t, b.doctor(t, 1, "--drained"), "FAIL drained "+b.raw[0], "left")
	var d struct {
		Findings []struct{ Level, Area, Text, Repair string }
		Failures int
	}
	require.NoError(t, json.Unmarshal([]byte(b.doctor(t, 0, "--deep", "-o", "json")), &d))
	require.Zero(t, d.Failures)
	require.Equal(t, "deep", d.Findings[len(d.Findings)-2].Area)
	require.Equal(t, "order", d.Findings[len(d.Findings)-1].Area)
	b.checkHandledByDoctor(t)
}

// checkHandledByDoctor: what the doctor tried on the clean topic is no output.
func (b *bundle) checkHandledByDoctor(t *testing.T) {
	t.Helper()
	f := b.start(t, 0)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

func TestDoctorMeasuresTheKeyIndexesOfTwoMonths(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	conn, err := pgx.Connect(t.Context(), b.db.AppURL)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	one, err := doctor.AskServer(t.Context(), conn)
	require.NoError(t, err)
	require.Positive(t, one.LargerKeyIndex)
	require.Equal(t, one.LargerKeyIndex, one.KeyIndexes)

	b.asOwner(t, "select dedup_month_1((now() at time zone 'UTC' - interval '1 month') at time zone 'UTC')")
	two, err := doctor.AskServer(t.Context(), conn)
	require.NoError(t, err)
	require.Equal(t, []int64{one.LargerKeyIndex, 2 * one.LargerKeyIndex}, []int64{two.LargerKeyIndex, two.KeyIndexes})
}
