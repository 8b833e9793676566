package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/program/command/files"
	"dedupledger/migrations"
)

// ErrNotMet reports that a part failed its checks. The transcript has the details.
var ErrNotMet = errors.New("at least one part of the demo failed")

var errInterrupted = errors.New("the demo was interrupted before its last part")

const (
	// partWithin limits a part. Outputs still missing then count as lost.
	partWithin = 60 * time.Second
	stopWithin = 30 * time.Second
)

// Options of a demo.
type Options struct {
	Program  string       // file of the dedup program
	Environ  []string     // of the filter; DEDUP_ variables are left out
	Command  string       // how the user calls the program, for the hints
	Version  string       // of the program
	Exit     bool         // end after the last part instead of staying up until ctx ends
	Out      io.Writer    // the transcript
	Progress func(string) // called before each wait; may be nil

	// Files are filtered in place of the tour, if set. Bar shows their progress until ClearBar.
	Files    *files.Listing
	Bar      files.Progress
	ClearBar func()
	Lenient  bool // as in a rule
}

func (o *Options) say(format string, args ...any) {
	if o.Progress != nil {
		o.Progress(fmt.Sprintf(format, args...))
	}
}

// demo is one run.
type demo struct {
	Options
	transcript
	shown    bool // all parts
	folder   string
	drift    string // place of the DRIFT of part 1 in duplicates
	services *devservices.Embedded
	registry *registry
	broker   *broker
	front    *front
	filter   *filter
}

// Run runs all parts and cleans up. It returns ErrNotMet if a part failed its
// checks. Other errors include the end of the filter's log.
func Run(ctx context.Context, o Options) (err error) {
	d := &demo{Options: o, out: o.Out}
	defer func() {
		// Errors caused by the interrupt would only mislead.
		if ctx.Err() != nil && !d.shown {
			err = errInterrupted
		} else if err != nil && (o.Files == nil || !d.shown) { // the log says nothing of an unreadable file
			err = d.withLog(err)
		}
		err = errors.Join(err, d.close(ctx))
	}()
	d.line("dedup %s demo. Everything runs on this machine, in a temporary folder, and is removed on exit.", o.Version)
	if err := d.start(ctx); err != nil {
		return err
	}
	show := d.tour
	if o.Files != nil {
		show = d.showFiles
	}
	if err := show(ctx); err != nil {
		return err
	}
	if d.missed {
		return ErrNotMet
	}
	return nil
}

func (d *demo) tour(ctx context.Context) error {
	for _, part := range []func(context.Context) error{d.whatItDoes, d.crash, d.rewind, d.withoutRedis} {
		d.line("")
		if err := part(ctx); err != nil {
			return err
		}
	}
	if d.shown = true; d.Exit {
		return nil
	}
	return d.lookAround(ctx)
}

// start is straight-line: each step needs what the one before it acquired.
func (d *demo) start(ctx context.Context) error {
	folder, err := os.MkdirTemp("", "dedup-demo-")
	if err != nil {
		return fmt.Errorf("creating a temporary folder: %w", err)
	}
	d.folder = folder
	// PostgreSQL's folder lies below, and may belong to another user.
	if err := os.Chmod(folder, 0o711); err != nil { //nolint:gosec // traversable, not listable
		return fmt.Errorf("opening the temporary folder to its servers: %w", err)
	}
	if d.services, err = devservices.StartEmbedded(ctx, devservices.Options{Temp: folder, Progress: d.Progress}); err != nil {
		return err
	}
	d.say("creating the ledger and the topics")
	if d.registry, err = openRegistry(ctx, d.services.Database); err != nil {
		return err
	}
	if d.broker, err = openBroker(ctx, d.services.KafkaAddr); err != nil {
		return err
	}
	if d.front, err = openFront(ctx); err != nil {
		return err
	}
	if d.filter, err = newFilter(folder, &d.Options, d.front, d.services); err != nil {
		return err
	}
	d.filter.secret, err = d.registry.secret(ctx)
	if err != nil {
		return err
	}
	if err := d.filter.start(); err != nil {
		return err
	}
	d.introduce()
	d.say("waiting for the filter")
	return d.filter.awaitReady(ctx)
}

func (d *demo) introduce() {
	s := d.services
	topics := intakeTopic + " " + rawTopic + " " + strings.Join(d.broker.outputs, " ")
	d.line("  %-9s %-17s built-in stand-in (kfake): %s", "kafka", s.KafkaAddr, topics)
	d.line("  %-9s %-17s built-in stand-in (miniredis)", "redis", s.RedisAddr)
	d.line("  %-9s %-17s PostgreSQL %s (%s), schema %d", "postgres", s.PostgresAddr, s.PostgresVersion, s.PostgresFrom, migrations.Version())
	d.line("  %-9s %-17s a process of its own, so that it can be killed", "filter", "pid "+strconv.Itoa(d.filter.pid()))
	d.line("  %-9s http://%s/readyz and /metrics", "health", d.front.addr)
}

// lookAround stays up until ctx ends.
func (d *demo) lookAround(ctx context.Context) error {
	if err := d.services.StartRedis(); err != nil {
		return err
	}
	if err := d.fillConsole(ctx); err != nil {
		return err
	}
	sample, archived := filepath.Join(d.folder, "77001.edi"), filepath.Join(d.folder, "2019.edi")
	_, old := oldInvoice(0)
	for name, payload := range map[string][]byte{sample: invoice(gln(0), firstControl, 5), archived: old} {
		if err := os.WriteFile(name, payload, 0o644); err != nil { //nolint:gosec // an example
			return fmt.Errorf("writing the sample: %w", err)
		}
	}
	d.hints(sample, archived)
	return d.stayUp(ctx)
}

// stayUp returns when ctx ends, or with an error when the filter does.
func (d *demo) stayUp(ctx context.Context) error {
	alive, cancel := d.filter.alive(ctx)
	defer cancel()
	<-alive.Done()
	if ctx.Err() == nil {
		return context.Cause(alive)
	}
	return nil
}

// hints are commands that work as they are printed.
func (d *demo) hints(sample, archived string) {
	hint := func(what, how, why string) { d.line("   %-9s %-60s  %s", what, how, why) }
	server := " -c " + d.filter.config
	if slices.ContainsFunc(d.Environ, func(v string) bool { return strings.HasPrefix(v, "DEDUP_SERVER=") }) {
		server += " --server http://" + d.front.addr
	}
	d.line("")
	d.line("Look around (the demo stays up; Ctrl-C ends it)")
	hint("why?", d.Command+" explain "+d.drift+server, "the changed invoice of part 1")
	hint("search", d.Command+" search --file "+sample+server, "was this invoice here before?")
	hint("archive", d.Command+" search --archive --file "+archived+server, "an invoice of 2019, from Parquet files")
	hint("audit", d.Command+" archive verify -c "+d.filter.config, "are those files intact?")
	hint("review", d.Command+" search --open drift"+server, "items that need review")
	hint("accounts", d.Command+" report"+server, "in = delivered + resend + review + unreadable")
	hint("your own", d.Command+" try "+sample, "or any folder of yours")
	hint("topic", d.Command+" topics tail duplicates -c "+d.filter.config, "headers first, payload with -v")
	hint("health", "http://"+d.front.addr+"/readyz", "and /metrics, /openapi.json")
	hint("kafka", d.services.KafkaAddr, "read with isolation level read_committed")
	hint("ledger", "postgres://dedup_read@"+d.services.PostgresAddr+"/"+d.services.Database.Name, "select * from dedup_ledger_v")
	hint("for real", "docker compose up", "see README")
	d.line("")
	d.line("Open the console: %s", d.filter.link("/"))
	d.line("   The changed invoice of part 1 waits under Review: compare it with the original, then release it.")
	d.line("   The charts' earlier hours and the archived month %s are generated.", oldMonth)
}

// withLog adds the end of the filter's log to an error it may explain.
func (d *demo) withLog(err error) error {
	if d.filter == nil || d.filter.child == nil {
		return err
	}
	return fmt.Errorf("%w\nend of the filter's log:\n%s", err, d.filter.child.Log())
}

// close ends everything, last first, and removes the folder.
func (d *demo) close(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), stopWithin, fmt.Errorf("stopping took more than %s", stopWithin))
	defer cancel()
	var errs []error
	if d.filter != nil {
		errs = append(errs, d.filter.kill())
	}
	if d.front != nil {
		errs = append(errs, d.front.close())
	}
	if d.broker != nil {
		d.broker.close()
	}
	if d.registry != nil {
		errs = append(errs, d.registry.close(ctx))
	}
	if d.services != nil {
		errs = append(errs, d.services.Close())
	}
	if d.folder != "" {
		errs = append(errs, os.RemoveAll(d.folder))
	}
	return errors.Join(errs...)
}
