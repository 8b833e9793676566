//go:build tools

package integration

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/proxy"
	"dedupledger/internal/dev/devservices"
)

// at returns the database as it is reached at another host and port.
func (o *operated) at(from, to string) *devservices.Database {
	db := *o.db
	for _, url := range []*string{&db.AdminURL, &db.OwnerURL, &db.AppURL} {
		*url = strings.Replace(*url, from, to, 1)
	}
	return &db
}

// switchOver swaps the roles of two servers, and changes the URL for later processes.
func (o *operated) switchOver(t *testing.T, from, to *devservices.Postgres) {
	t.Helper()
	o.awaitSQL(t, `select count(*) > 0 from pg_stat_replication where state = 'streaming'`)
	host, port, err := net.SplitHostPort(to.Addr())
	require.NoError(t, err)
	psqlScript(t, from.URL(), fmt.Sprintf("alter system set primary_conninfo = 'host=%s port=%s user=postgres'", host, port))
	require.NoError(t, from.Demote(t.Context()))
	require.NoError(t, to.Promote(t.Context()))
	o.moveTo(t, o.at(from.Addr(), to.Addr()))
}

func TestSwitchoverAndBackWithRollingURLChange(t *testing.T) {
	t.Parallel()
	b, one, two := bundleOnPair(t, setup{Hub: true, Partitions: 2, Flows: readsX12})
	o, env := &operated{bundle: b}, expiresSoon(oneSession)
	filters := []*filter{o.start(t, 0, env...), o.start(t, 1, env...)}
	first := order("acme:edifact", "first", 5)
	o.verdictsOf(t, in0(first))
	api := o.serve(t)
	for _, round := range []string{"there", "back"} {
		o.switchOver(t, one, two)
		until(t, "the API server reports the standby as an outage", func(ctx context.Context) (bool, error) {
			_, body, err := api.get(ctx, "/readyz")
			return strings.Contains(body, "standby"), err
		})
		api.term(t)
		if round == "back" { // as if a filter had started before the demotion
			o.asOwner(t, `select dedup_mark_copy('[]')`)
			(&bundle{db: o.at(two.Addr(), one.Addr())}).awaitSQL(t, `select beside from dedup_home`)
		}
		api = o.launchServe(t)
		for slot, f := range filters {
			f.kill(t)
			filters[slot] = o.start(t, slot, env...)
		}
		require.Equal(t, []string{"SEEN", "NEW"}, o.verdictsOf(t, append(in(1, first), in0(order("acme:edifact", round, 5)))...))
		api.awaitReady(t)
		require.Equal(t, "NEW", api.check(t, "", "acme:api", round, shaOne).verdict())
		one, two = two, one
	}
}

// The clone is promoted like the new primary, and starts first.
func TestRefusedCloneStaysRefusedDuringASwitchover(t *testing.T) {
	t.Parallel()
	b, one, two := bundleOnPair(t, setup{Partitions: 1, Flows: readsX12})
	o := &operated{bundle: b}
	o.start(t, 0, oneSession)
	clone, err := shared.services.StartStandby(t.Context(), one, "clone", "shared_buffers=32MB")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, clone.Close()) })
	require.NoError(t, clone.Promote(t.Context()))
	onClone := expiresSoon(oneSession, "DEDUP_POSTGRES_URL="+o.at(one.Addr(), clone.Addr()).AppURL)
	o.launch(t, 1, onClone...).requireRefused(t, "is a copy")
	o.switchOver(t, one, two)
	o.launch(t, 1, onClone...).requireRefused(t, "is a copy")
}

// The old primary is down during the takeover, so only the offsets can tell it.
func TestFormerPrimaryIsRefusedWhenItReturns(t *testing.T) {
	t.Parallel()
	b, one, two := bundleOnPair(t, setup{Partitions: 1, Flows: readsX12})
	o := &operated{bundle: b}
	forgotten, api := o.start(t, 0, oneSession), o.serve(t)
	o.verdictsOf(t, in0(order("acme:edifact", "1", 5)))
	backup, err := one.CopyData()
	require.NoError(t, err)
	former := o.db
	require.NoError(t, one.Stop(t.Context()))
	require.NoError(t, two.Promote(t.Context()))
	forgotten.freeze(t)
	o.vacate(t)
	o.moveTo(t, o.at(one.Addr(), two.Addr()))
	o.f = o.start(t, 1, oneSession)
	second := in0(order("acme:edifact", "2", 5))
	o.verdictsOf(t, second)

	require.NoError(t, one.Start(t.Context()))
	forgotten.thaw(t)
	forgotten.requireReplaced(t)
	api.requireReplaced(t)
	require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, second))

	o.f.term(t)
	o.vacate(t)
	o.moveTo(t, former)
	require.NoError(t, one.RestoreData(t.Context(), backup)) // it has not been told
	require.Contains(t, o.try(t, nil, "doctor").stdout, wasReplaced)
	o.launch(t, 0, oneSession).requireRefused(t, wasReplaced)

	// A restore from the WAL archive starts a new timeline.
	require.NoError(t, one.RestoreData(t.Context(), backup))
	require.NoError(t, one.Demote(t.Context()))
	require.NoError(t, one.Promote(t.Context()))
	o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, second))
}

func TestHoldThroughAPortForwardAfterARestart(t *testing.T) {
	t.Parallel()
	b, server, clone := bundleOnPair(t, setup{NoTopics: true})
	o, archive := &operated{bundle: b}, "DEDUP_ARCHIVE_DIR="+t.TempDir()
	hold := func(address string) result {
		env := []string{archive, "DEDUP_ARCHIVE_ALLOW_EPHEMERAL=true", "DEDUP_POSTGRES_URL=" + o.at(server.Addr(), address).OwnerURL}
		return o.try(t, env, "tenant", "hold", "acme", "--reason", "through "+address)
	}
	require.Equal(t, "NEW", o.serve(t).check(t, "", "acme:api", "known", shaOne).verdict())
	r := hold(server.Addr())
	require.Zero(t, r.code, r.stderr)
	require.NoError(t, server.Stop(t.Context()))
	require.NoError(t, clone.Promote(t.Context()))
	require.NoError(t, server.Start(t.Context()))
	o.awaitSQL(t, `select server_id = dedup_server() from dedup_home`)

	o.serve(t, "DEDUP_POSTGRES_URL="+o.at(server.Addr(), clone.Addr()).AppURL)
	require.Contains(t, hold(clone.Addr()).stderr, "may be a copy", "the archive follows no takeover")

	forward, err := proxy.Listen("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(forward.Close)
	forward.Serve(server.Addr(), func() (requests, responses proxy.Pipe) { return proxy.Copy, proxy.Copy })
	r = hold(forward.Addr())
	require.Zero(t, r.code, r.stderr)
}
