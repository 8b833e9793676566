package integration

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// initArguments removes the bundle's configuration and returns the start of a
// `dedup init` that keeps to the bundle's names.
func (b *bundle) initArguments(t *testing.T) []string {
	t.Helper()
	require.NoError(t, os.Remove(b.config))
	return []string{
		"init", b.raw[0], `--set=topics.raw=^raw-ingest\.(` + b.id + `\..+)$`, "--set=topics.duplicates=" + b.duplicates,
		"--set=topics.dead_letter=" + b.deadLetter, "--set=topics.create.partitions=1", "--set=kafka.group=" + b.group,
		"--set=redis.prefix=" + b.redisPrefix, "--set=redis.timeout=10s", "--set=kafka.session_timeout=45s", "--set=processor.sessions=1",
	}
}

func (b *bundle) configText(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(b.config)
	require.NoError(t, err)
	return string(text)
}

// hubOrder is an order with the key that it has under the preset.
func hubOrder(control string, quantity int) message {
	m := order("acme:edifact", control, quantity)
	m.Want.Key = "document:4098765000014:14/4012345000023:14/ORDERS/PO" + control + "//any@4012345000023"
	return m
}

func TestInitThenRun(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true, Partitions: 1})
	args := append(b.initArguments(t), "--kafka", "PLAINTEXT://"+b.brokers[0], "--redis", "redis://"+shared.services.RedisAddr+"/0", "--postgres", b.db.AppURL)
	run := func(code int, says string, more ...string) result {
		t.Helper()
		r := b.try(t, nil, slices.Concat(args, more)...)
		require.Equal(t, code, r.code, r.stderr+r.stdout)
		require.Contains(t, r.stderr, says)
		return r
	}
	owner := "--postgres-owner=" + b.db.OwnerURL
	mistyped, err := url.Parse(b.db.AppURL)
	require.NoError(t, err)
	mistyped.Path += "x"

	run(2, `dedup init: log.level: "loud"`, "--set=log.level=loud")
	run(1, "Give the owner's URL with --postgres-owner")
	run(1, `"orders" is not a raw topic`, owner, "orders")
	run(1, "Nothing was changed", owner, "--postgres", mistyped.String())
	require.NoFileExists(t, b.config)
	require.True(t, ask[bool](t, b, `select to_regclass('dedup_ledger') is null`))

	first := run(0, "created topic "+b.clean[0], owner)
	require.Contains(t, first.stdout, "PostgreSQL's durability")
	require.NotRegexp(t, `repair:|witness|exact|no member|slot|fingerprint|postgres:`, first.stdout+first.stderr)
	require.NotContains(t, b.configText(t), "clean_retention")
	require.Contains(t, first.stderr, "180 GB", "what the retention of clean costs")
	described, err := b.admin.DescribeTopicConfigs(t.Context(), b.clean[0])
	require.NoError(t, err)
	kept := described[0].Configs[slices.IndexFunc(described[0].Configs, func(c kadm.Config) bool { return c.Key == "retention.ms" })]
	require.Equal(t, fmt.Sprint((180 * 24 * time.Hour).Milliseconds()), kept.MaybeValue(), "clean is kept for the longest window")
	written := b.configText(t)
	require.NotContains(t, written, "dedup_owner")
	f := b.start(t, 0)
	f.awaitLog(t, f.url+"/")
	b.produce(t, hubOrder("1", 5))
	b.check(t)

	// Repeats beside the running filter, with and without the owner.
	require.NotContains(t, run(0, "kept "+b.config, owner).stderr, "created topic")
	require.Contains(t, b.command(t, nil, "init", "-o", "json"), `"failures": 0`)
	run(2, "has another value for kafka.group;", "--set=kafka.group=other")
	require.Equal(t, written, b.configText(t))
	b.produce(t, hubOrder("1", 5))
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 1, "SEEN": 1}, b.statuses(t))
	f.term(t)
}

func TestANewHubKnowsDocumentsByTheirNumber(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	const invoice = "UNB+UNOC:3+ACME:14+HUB:14+261102:0930+77001'UNH+1+INVOIC:D:96A:UN'BGM+380+INV-1'UNT+3+1'UNZ+1+77001'"
	topic := b.id + ".edi"
	b.raw, b.clean = []string{topic}, []string{"clean." + topic}
	args := slices.Concat([]string{"init", topic, "--set=topics.raw=^(" + topic + ")$"}, flags)
	b.command(t, nil, args...)
	f := b.start(t, 0)
	for _, control := range []string{"77001", "77002"} {
		b.sendPlain(t, topic, &kgo.Record{Key: []byte("acme:edi"), Value: []byte(strings.ReplaceAll(invoice, "77001", control))})
	}
	outputs := b.awaitPlainOutputs(t, topic, 2)
	require.Equal(t, []string{"NEW", "SEEN"}, []string{outputs[0].status, outputs[1].status})
	require.Contains(t, b.command(t, nil, "search", "INV-1", "--server", f.url), "INV-1")
	f.term(t)

	// A new file for a ledger in use gets that ledger's rules, with or without the preset.
	again := func() string {
		require.NoError(t, os.Remove(b.config))
		b.command(t, nil, args...)
		return b.configText(t)
	}
	written := again()
	require.Regexp(t, "(?s)intake: .*\npreset: hub", written)
	require.Regexp(t, `channels: \[.*\bmail\b`, written, "the ledger has the channels of the first init")
	without := regexp.MustCompile(`(?m)^ *(preset|intake):.*\n`).ReplaceAllString(written, "")
	for _, flows := range []string{"", "flows: [{match: '*:*', aliases: [document], invoice_date: year}]\n"} {
		require.NoError(t, os.WriteFile(b.config, []byte(without+flows), 0o600))
		b.command(t, nil, "config", "activate", "--force")
		b.command(t, nil, args...)
		require.Equal(t, without+flows, b.configText(t), "a second init")
		require.NotRegexp(t, "preset|intake", again())
		require.Equal(t, flows == "", strings.Contains(b.command(t, nil, "doctor"), "passes twice"))
	}
}

//suite:full
func TestInitWithOneRoleAndUnpreparedStatements(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true, Partitions: 1})
	u, err := url.Parse(b.db.OwnerURL)
	require.NoError(t, err)
	q := u.Query()
	q.Set("default_query_exec_mode", "exec")
	u.RawQuery = q.Encode()
	b.command(t, []string{
		"DEDUP_KAFKA_BROKERS=" + b.brokers[0], "DEDUP_REDIS_ADDRS=" + shared.services.RedisAddr,
		"DEDUP_POSTGRES_URL=" + u.String(), "DEDUP_POSTGRES_STATEMENT_CACHE=false",
	}, b.initArguments(t)...)
	f := b.start(t, 0, "DEDUP_PROCESSOR_SLOT=auto")
	b.produce(t, hubOrder("1", 5), hubOrder("1", 6), cutOrder("acme:edifact", "2"))
	b.check(t)
	require.Equal(t, "NEW", f.check(t, "", "acme:api", "order-77", shaOne).verdict())
	require.Contains(t, b.command(t, nil, "search", "order-77", "--tenant", "acme", "--server", f.url), "order-77")
	f.term(t)
}

// TestInitsAdviceOnRightsWorks runs the printed grant for a role that is not dedup_app.
//
//suite:full
func TestInitsAdviceOnRightsWorks(t *testing.T) {
	t.Parallel()
	for name, withOwner := range map[string]bool{"one role": false, "with an owner": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Unprepared: true, Partitions: 1})
			ctx, role := context.WithoutCancel(t.Context()), "me_"+b.id
			admin, err := pgx.Connect(ctx, b.db.AdminURL)
			require.NoError(t, err)
			defer admin.Close(ctx)
			exec := func(sql string) {
				_, err := admin.Exec(ctx, sql)
				require.NoError(t, err, sql)
			}
			u, err := url.Parse(b.db.AppURL)
			require.NoError(t, err)
			password, _ := u.User.Password()
			u.User = url.UserPassword(role, password)
			exec("create role " + role + " login password '" + password + "'")
			defer exec("drop owned by " + role + " cascade; drop role " + role)

			args := slices.Concat(b.initArguments(t), []string{"--kafka", b.brokers[0], "--postgres", u.String()})
			if withOwner {
				args = append(args, "--postgres-owner", b.db.OwnerURL)
			}
			said := b.try(t, nil, args...)
			require.Equal(t, 1, said.code, said.stderr)
			require.NotContains(t, said.stderr, "dedup_owner")
			exec(regexp.MustCompile(`grant .*;`).FindString(said.stderr))
			b.command(t, nil, args...)
		})
	}
}
