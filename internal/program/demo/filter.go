package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/config"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/feature/api/console"
)

// filter is `dedup run` as a process of its own.
type filter struct {
	program string
	environ []string
	config  string
	log     string
	archive string
	secret  string // the ledger's
	front   *front
	addr    string // of its own HTTP listener; another one after each start
	http    *http.Client
	child   *devservices.Child
}

// newFilter writes the filter's configuration. DEDUP_ variables are removed from
// its environment: they override the file and could point the demo at production.
func newFilter(folder string, o *Options, at *front, e *devservices.Embedded) (*filter, error) {
	f := &filter{
		program: o.Program, front: at,
		environ: slices.DeleteFunc(slices.Clone(o.Environ), func(v string) bool { return strings.HasPrefix(v, "DEDUP_") }),
		config:  filepath.Join(folder, "dedup.yaml"),
		archive: filepath.Join(folder, "archive"),
		log:     filepath.Join(folder, "filter.log"),
		http:    &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 5 * time.Second},
	}
	if err := os.Mkdir(f.archive, 0o750); err != nil {
		return nil, fmt.Errorf("creating the archive directory: %w", err)
	}
	flows := "preset: hub\nseparate_flows: ['*:edifact', '*:x12']\n"
	if o.Lenient {
		flows += "flows: [{match: '*:*', lenient: true}]\n"
	}
	// JSON strings are valid YAML. Batches are half the default size, so that the
	// kills hit more states.
	text := fmt.Sprintf(`log: {level: info, format: text}
kafka: {brokers: [%q], group: %q, session_timeout: 6s}
processor: {sessions: %d, slot: "%d", batch_records: 1000, chunk_records: 250}
http: {listen: %q, search_timeout: 1m}
redis: {addrs: [%q]}
postgres: {url: %q}
archive: {enabled: true, dir: %q, allow_ephemeral: true, postgres_url: %q}
topics: {intake: %q}
%s`, e.KafkaAddr, group, sessions, slot, at.addr, e.RedisAddr, e.Database.AppURL, f.archive, e.Database.OwnerURL, config.DefaultIntake, flows)
	if err := os.WriteFile(f.config, []byte(text), 0o600); err != nil {
		return nil, fmt.Errorf("writing the filter's configuration: %w", err)
	}
	return f, nil
}

func (f *filter) start() error {
	port, err := devservices.FreePort()
	if err != nil {
		return fmt.Errorf("looking for a free port: %w", err)
	}
	f.addr = net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	environ := append(slices.Clone(f.environ), "DEDUP_HTTP_LISTEN="+f.addr)
	child, err := devservices.StartChildIn(environ, f.program, []string{"run", "-c", f.config}, f.log)
	if err != nil {
		return fmt.Errorf("starting the filter: %w", err)
	}
	f.child = child
	f.front.forwardTo(f.addr)
	return nil
}

func (f *filter) pid() int { return f.child.PID() }

// alive returns a context that is canceled when the filter exits.
func (f *filter) alive(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	child := f.child
	go func() {
		select {
		case <-child.Done():
			cancel(fmt.Errorf("the filter (pid %d) ended with exit code %d", child.PID(), child.ExitCode()))
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil) }
}

// stop ends it cleanly (SIGTERM).
func (f *filter) stop(ctx context.Context) error {
	if err := f.child.Stop(ctx); err != nil {
		return fmt.Errorf("stopping the filter: %w", err)
	}
	if code := f.child.ExitCode(); code != 0 {
		return fmt.Errorf("the filter (pid %d) ended with exit code %d after SIGTERM", f.pid(), code)
	}
	return nil
}

// kill ends it with SIGKILL.
func (f *filter) kill() error {
	if f.child == nil {
		return nil
	}
	if err := f.child.Kill(); err != nil {
		return fmt.Errorf("killing the filter: %w", err)
	}
	return nil
}

// awaitReady returns when the filter works on all partitions.
func (f *filter) awaitReady(ctx context.Context) error {
	ctx, cancel := f.alive(ctx)
	defer cancel()
	var state struct {
		Status  string   `json:"status"`
		Running []string `json:"running"`
	}
	err := await(ctx, func() (bool, error) {
		body, err := f.get(ctx, "/readyz")
		if err != nil {
			return false, nil //nolint:nilerr // it does not listen yet
		}
		state.Running = nil
		if err := json.Unmarshal(body, &state); err != nil {
			return false, fmt.Errorf("reading /readyz: %w", err)
		}
		return state.Status == "ready" && len(state.Running) == partitions, nil
	})
	if err != nil {
		return fmt.Errorf("waiting for the filter to work on %d partitions: %w", partitions, err)
	}
	return nil
}

// link opens a page of the console, and signs in.
func (f *filter) link(path string) string {
	return console.SignInLink("http://"+f.front.addr+path, f.secret)
}

// foreign returns how many externally set group offsets the filter ignored.
func (f *filter) foreign(ctx context.Context) (int, error) {
	body, err := f.get(ctx, "/metrics")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(body)) {
		rest, ok := strings.CutPrefix(line, `dedup_foreign_offsets_total{topic="`+rawTopic+`"} `)
		if !ok {
			continue
		}
		n, err := strconv.ParseFloat(strings.TrimSpace(rest), 64)
		if err != nil {
			return 0, fmt.Errorf("reading dedup_foreign_offsets_total: %w", err)
		}
		return int(n), nil
	}
	return 0, nil
}

func (f *filter) get(ctx context.Context, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+f.addr+path, nil)
	if err != nil {
		return nil, fmt.Errorf("asking the filter for %s: %w", path, err)
	}
	request.Header.Set("Authorization", "Bearer "+f.secret)
	answer, err := f.http.Do(request)
	if err != nil {
		return nil, fmt.Errorf("asking the filter for %s: %w", path, err)
	}
	body, err := io.ReadAll(answer.Body)
	if err := errors.Join(err, answer.Body.Close()); err != nil {
		return nil, fmt.Errorf("reading the filter's %s: %w", path, err)
	}
	return body, nil
}
