package rig

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/dev/devservices"
)

// Process is a started program.
type Process struct {
	*devservices.Child
	URL    string       // of its HTTP listener, without a path
	Client *http.Client // nil: one that sends Secret
}

// Until calls done ten times a second, until it returns true or an error, or ctx ends.
func Until(ctx context.Context, done func() (bool, error)) error {
	return Poll(ctx, 100*time.Millisecond, done)
}

// Poll is Until with another interval.
func Poll(ctx context.Context, every time.Duration, done func() (bool, error)) error {
	return wait.Until(ctx, every, done)
}

// Await is Poll for tests, which run beside others and measure no time. It pauses longer after a
// costly question, such as a run of dedup doctor, which would otherwise take their CPU.
func Await(ctx context.Context, least time.Duration, done func() (bool, error)) error {
	for {
		asked := time.Now()
		if yes, err := done(); yes || err != nil {
			return err
		}
		pause := min(max(least, 2*time.Since(asked)), time.Second)
		if err := wait.For(ctx, pause); err != nil {
			return err
		}
	}
}

// Ended returns an error, with the end of the log, once the process has ended.
func (p *Process) Ended() error {
	select {
	case <-p.Done():
		return fmt.Errorf("the process ended with exit code %d; end of its log:\n%s", p.ExitCode(), p.Log())
	default:
		return nil
	}
}

// Until waits for done, and fails if the process ends first.
func (p *Process) Until(ctx context.Context, done func() bool) error {
	return Until(ctx, func() (bool, error) {
		if done() {
			return true, nil
		}
		return false, p.Ended()
	})
}

// Ready waits until /readyz answers 200.
func (p *Process) Ready(ctx context.Context) error {
	var last string
	err := p.Until(ctx, func() bool {
		code, body, err := p.Get(ctx, "/readyz")
		if err == nil {
			last = fmt.Sprint(code, " ", body)
		}
		return code == http.StatusOK
	})
	if err != nil {
		return fmt.Errorf("/readyz is not 200 (%s): %w", cmp.Or(last, "no answer"), err)
	}
	return nil
}

// Terminate sends SIGTERM, waits, and requires exit code 0.
func (p *Process) Terminate(ctx context.Context) error {
	if err := p.Stop(ctx); err != nil || p.ExitCode() == 0 {
		return err
	}
	return fmt.Errorf("after SIGTERM %w", p.Ended())
}

// Get requests a path on a connection of its own. Any status is an answer, not an error.
func (p *Process) Get(ctx context.Context, path string) (code int, body string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.URL+path, nil)
	if err != nil {
		return 0, "", err
	}
	request.Close = true
	response, err := cmp.Or(p.Client, Client()).Do(request)
	if err != nil {
		return 0, "", err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, "", fmt.Errorf("reading %s: %w", path, err)
	}
	return response.StatusCode, string(text), nil
}

// Metrics are the samples of one scrape. A histogram has its _bucket, _sum and _count series.
type Metrics model.Vector

// Sum adds the series of a name that have all the labels, each written like `status="NEW"`.
// It is 0 if there is none.
func (m Metrics) Sum(name string, labels ...string) (sum float64) {
	for _, s := range m {
		lacks := func(label string) bool { return !strings.Contains(s.Metric.String(), label) }
		if string(s.Metric[model.MetricNameLabel]) == name && !slices.ContainsFunc(labels, lacks) {
			sum += float64(s.Value)
		}
	}
	return sum
}

// Metrics scrapes /metrics.
func (p *Process) Metrics(ctx context.Context) (Metrics, error) {
	return p.scrape(ctx, "")
}

// scrape parses only the series whose names have the prefix. Parsing all of them costs more than serving them.
func (p *Process) scrape(ctx context.Context, prefix string) (Metrics, error) {
	code, body, err := p.Get(ctx, "/metrics")
	if err != nil {
		return nil, err
	}
	if code != http.StatusOK {
		return nil, fmt.Errorf("/metrics answers %d", code)
	}
	var wanted strings.Builder
	for line := range strings.Lines(body) {
		if strings.HasPrefix(line, prefix) {
			wanted.WriteString(line)
		}
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(wanted.String()))
	if err != nil {
		return nil, fmt.Errorf("parsing /metrics: %w", err)
	}
	samples, err := expfmt.ExtractSamples(&expfmt.DecodeOptions{}, slices.Collect(maps.Values(families))...)
	return Metrics(samples), err
}

// Metric scrapes /metrics for one Sum.
func (p *Process) Metric(ctx context.Context, name string, labels ...string) (float64, error) {
	m, err := p.scrape(ctx, name)
	return m.Sum(name, labels...), err
}

// Usage is what a process uses.
type Usage struct {
	CPU       time.Duration // so far, user and system
	RSS, Peak int64         // resident bytes, now and at most
	Files     int           // open descriptors
}

// Usage reads /proc, so it fails on other systems than Linux.
func (p *Process) Usage() (Usage, error) { return UsageOf(p.PID()) }

// UsageOf is Usage for any process.
func UsageOf(pid int) (Usage, error) {
	proc, err := procfs.NewProc(pid)
	if err != nil {
		return Usage{}, err
	}
	cpu, cpuErr := CPUOf(pid)
	files, filesErr := proc.FileDescriptorsLen()
	status, err := proc.NewStatus()
	if err := cmp.Or(cpuErr, filesErr, err); err != nil {
		return Usage{}, err
	}
	if status.VmRSS == 0 {
		return Usage{}, fmt.Errorf("process %d has ended", pid)
	}
	return Usage{cpu, int64(status.VmRSS), int64(status.VmHWM), files}, nil //nolint:gosec // sizes in bytes
}

// CPUOf returns the CPU time of all threads of any user's process, on Linux. It reads the
// process's clock, because /proc counts in steps of 10 ms.
func CPUOf(pid int) (time.Duration, error) {
	clock := int32(^pid<<3 | 2) //nolint:gosec // as clock_getcpuclockid(3) computes it; a PID has 22 bits
	var t unix.Timespec
	if err := unix.ClockGettime(clock, &t); err != nil {
		return 0, fmt.Errorf("reading the CPU time of process %d: %w", pid, err)
	}
	return time.Duration(t.Nano()), nil
}
