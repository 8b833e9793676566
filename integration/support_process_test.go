package integration

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/rig"
)

const (
	askEvery = 100 * time.Millisecond
	shownLog = 32 << 10
)

// filter is one process of the program: `dedup run`, or `dedup serve`.
type filter struct {
	child *devservices.Child
	url   string // of its HTTP listener
	log   string
	http  *http.Client
}

// process is built on each use, because tests change url and http.
func (f *filter) process() *rig.Process {
	return &rig.Process{Child: f.child, URL: f.url, Client: f.http}
}

// start runs a filter and waits until it is ready. Env (DEDUP_…=value) changes
// scalar settings of this process alone.
func (b *bundle) start(t *testing.T, slot int, env ...string) *filter {
	t.Helper()
	f := b.launch(t, slot, env...)
	f.awaitReady(t)
	return f
}

// launch runs a filter and does not wait.
func (b *bundle) launch(t *testing.T, slot int, env ...string) *filter {
	t.Helper()
	binary, err := shared.binary()
	require.NoError(t, err)
	return b.launchCommand(t, binary, "run", append([]string{"DEDUP_PROCESSOR_SLOT=" + strconv.Itoa(slot)}, env...)...)
}

// launchCommand runs a command that does not end by itself: run, run --no-api, serve.
func (b *bundle) launchCommand(t *testing.T, binary, command string, env ...string) *filter {
	t.Helper()
	args := strings.Fields(command)
	log := filepath.Join(b.dir, fmt.Sprintf("%s-%s.log", args[0], uuid.NewString()[:4]))
	// A busy machine is no outage: a test of these limits sets its own.
	limits := []string{"DEDUP_HTTP_CALL_TIMEOUT=1m", "DEDUP_HTTP_SEARCH_TIMEOUT=1m"}
	p, err := rig.Program{Path: binary, Config: b.config, Env: limits}.With(env...).Serve(log, args...)
	require.NoError(t, err)
	f := &filter{child: p.Child, url: p.URL, log: log, http: httpClient(env)}
	t.Cleanup(func() { f.cleanUp(t) })
	return f
}

// defaultAccess, among a process's variables, stops the test's requests from sending the ledger's secret.
const defaultAccess = "TEST_SENDS_SECRET=false"

// httpClient sends the ledger's secret, unless the process has tokens.
func httpClient(env []string) *http.Client {
	transport := &http.Transport{DisableKeepAlives: true, DisableCompression: true}
	ownTokens := func(v string) bool { return v == defaultAccess || strings.HasPrefix(v, "DEDUP_HTTP_TOKENS_FILE=") }
	if slices.ContainsFunc(env, ownTokens) {
		return &http.Client{Transport: transport, Timeout: hung.Limit}
	}
	return &http.Client{Transport: rig.WithSecret{Transport: transport}, Timeout: hung.Limit}
}

// cleanUp ends what a test left, shows the log of a failed one, and fails a
// test whose filter had a data race.
func (f *filter) cleanUp(t *testing.T) {
	require.NoError(t, f.child.Continue())
	require.NoError(t, f.child.Kill())
	log := f.text(t)
	race := strings.Contains(log, "WARNING: DATA RACE")
	if t.Failed() || race {
		t.Logf("end of the log of filter pid %d (%s):\n%s", f.child.PID(), f.log, log[max(0, len(log)-shownLog):])
	}
	require.False(t, race, "the race detector found a race in the filter")
}

// awaitReady returns when /readyz is 200.
func (f *filter) awaitReady(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
	defer cancel()
	require.NoError(t, f.process().Ready(ctx))
}

// awaitNotReady returns when /readyz answers and is not 200, with its reasons.
func (f *filter) awaitNotReady(t *testing.T) (reasons string) {
	t.Helper()
	f.await(t, func() string { return "/readyz stays 200" }, func() bool {
		code, body, err := f.get(t.Context(), "/readyz")
		reasons = body
		return err == nil && code != http.StatusOK
	})
	return reasons
}

// awaitMetric returns when the sum of the metric's series that have all the
// labels (`status="NEW"`) satisfies the condition.
func (f *filter) awaitMetric(t *testing.T, name string, labels []string, is func(float64) bool) {
	t.Helper()
	var last float64
	f.await(t, func() string { return fmt.Sprintf("%s%v is %v", name, labels, last) }, func() bool {
		v, err := f.metric(t.Context(), name, labels...)
		if err != nil {
			return false
		}
		last = v
		return is(v)
	})
}

// await asks until it is true, the process ends or time is up.
func (f *filter) await(t *testing.T, what func() string, ask func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
	defer cancel()
	err := rig.Await(ctx, askEvery, func() (bool, error) {
		if ask() {
			return true, nil
		}
		return false, f.process().Ended()
	})
	if err != nil {
		require.FailNow(t, what(), "waiting up to %s: %v", hung.Limit, err)
	}
}

// metric is the sum of the metric's series that have all the labels.
func (f *filter) metric(ctx context.Context, name string, labels ...string) (float64, error) {
	return f.process().Metric(ctx, name, labels...)
}

func (f *filter) get(ctx context.Context, path string) (code int, body string, err error) {
	return f.process().Get(ctx, path)
}

// kill ends the filter with SIGKILL.
func (f *filter) kill(t *testing.T) {
	t.Helper()
	require.NoError(t, f.child.Kill())
}

// term asks the filter to end (SIGTERM), waits, and requires exit 0.
func (f *filter) term(t *testing.T) {
	t.Helper()
	require.NoError(t, f.process().Terminate(t.Context()))
}

// freeze stops the filter where it is (SIGSTOP); thaw lets it go on.
func (f *filter) freeze(t *testing.T) {
	t.Helper()
	require.NoError(t, f.child.Pause())
}

func (f *filter) thaw(t *testing.T) {
	t.Helper()
	require.NoError(t, f.child.Continue())
}
