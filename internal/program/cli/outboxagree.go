package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/spf13/cobra"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/base/table"
	"dedupledger/outbox"
)

func (o *outboxCommands) agree() *cobra.Command {
	var a outbox.Agreement
	c := &cobra.Command{
		Use:   "agree PARTNER",
		Short: "create or change a partner's agreement; omitted flags keep their values",
		Long:  "Defaults apply to a new agreement. One of --url, --dir and --topic replaces the destination; --url '' removes it.",
		Example: "  dedup outbox agree globex --envelope x12 --counter-start 4712 --receipt-timeout 4h --dir /srv/globex\n" +
			"  dedup outbox agree initech --envelope edifact --as2-from ACME --as2-to INITECH --url https://as2.initech.example/",
		Args: arguments(cobra.ExactArgs(1)),
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, args []string) error {
			if err := refuseZeros(c, a); err != nil {
				return usage(c, err)
			}
			a.Partner = args[0]
			return pgx.BeginFunc(c.Context(), pool, func(tx pgx.Tx) error { return o.changeAgreement(c, tx, a) })
		}),
	}
	f := c.Flags()
	f.SortFlags = false
	f.StringVar((*string)(&a.Envelope), "envelope", "none", "`ENVELOPE` that carries the key: none, edifact, x12, as2, as4 or http")
	f.StringVar(&a.KeyFormat, "key-format", "", "`TEXT` with {type}, {date}, {yymmdd}, {counter} or {uuid} (default {counter} for edifact and x12, else {uuid})")
	f.IntVar(&a.CounterDigits, "counter-digits", 0, "width of {counter} (default 9)")
	f.Int64Var(&a.CounterStart, "counter-start", 0, "lowest counter value (default 1)")
	f.IntVar(&a.MaxLength, "max-length", 0, "longest key that the partner accepts (default 100)")
	f.Func("window", "keys stay unique for this `DURATION` (default 90d)", durationInto(&a.Window))
	f.Func("receipt-timeout", "resend after this `DURATION` without a receipt (default 0s: expect none)", durationInto(&a.ReceiptTimeout))
	f.BoolVar(&a.Ordered, "ordered", false, "hold each message until the earlier ones have finished")
	f.StringVar(&a.AS2From, "as2-from", "", "your AS2 `NAME`; gives each message AS2 headers and a Message-ID")
	f.StringVar(&a.AS2To, "as2-to", "", "the partner's AS2 `NAME`")
	destinationFlags(c, &a.Destination)
	return c
}

// refuseZeros finds a flag whose zero [outbox.SetAgreement] would replace with the default.
func refuseZeros(c *cobra.Command, a outbox.Agreement) error {
	for flag, zero := range map[string]bool{
		"counter-digits": a.CounterDigits == 0, "counter-start": a.CounterStart == 0, "max-length": a.MaxLength == 0, "window": a.Window == 0,
	} {
		if zero && c.Flags().Changed(flag) {
			return fmt.Errorf("--%s must be above 0", flag)
		}
	}
	return nil
}

func destinationFlags(c *cobra.Command, d *outbox.Destination) {
	f := c.Flags()
	f.StringVar(&d.Topic, "topic", "", "produce to this Kafka `TOPIC`")
	f.StringVar(&d.Scope, "scope", "", "record key, `tenant:flow` on a raw topic (default: the partner)")
	f.StringVar(&d.URL, "url", "", "post to this `URL`")
	f.StringVar(&d.Dir, "dir", "", "write files to this `DIRECTORY`")
	f.StringVar(&d.Suffix, "suffix", "", "end file names with this `TEXT`")
}

func (o *outboxCommands) changeAgreement(c *cobra.Command, tx pgx.Tx, given outbox.Agreement) error {
	// A row lock would not cover two commands that create the same agreement.
	if _, err := tx.Exec(c.Context(), `select pg_advisory_xact_lock(hashtextextended('outbox agree ' || $1::text, 0))`, given.Partner); err != nil {
		return err
	}
	a, err := outbox.GetAgreement(c.Context(), tx, given.Partner)
	if err != nil && !errors.Is(err, outbox.ErrNoAgreement) {
		return err
	}
	if given.Destination.Dir != "" {
		if given.Destination.Dir, err = filepath.Abs(given.Destination.Dir); err != nil {
			return err
		}
	}
	a = merged(a, given, c.Flags().Changed)
	if a.Destination.Topic != "" {
		cfg, err := o.load("log.level")
		if err != nil {
			return err
		}
		if err := checkScope(cfg, a.Destination, a.Partner); err != nil {
			return usage(c, err)
		}
	}
	return outbox.SetAgreement(c.Context(), tx, a)
}

// merged returns a with the values of the flags that were set.
func merged(a, given outbox.Agreement, set func(flag string) bool) outbox.Agreement {
	d, to := &a.Destination, given.Destination
	if set("url") || set("dir") || set("topic") {
		d.URL, d.Dir, d.Topic = to.URL, to.Dir, to.Topic
		takeIf(d.Dir == "", &d.Suffix, "")
		takeIf(d.Topic == "", &d.Scope, "")
	}
	a.Partner = given.Partner
	takeIf(set("suffix"), &d.Suffix, to.Suffix)
	takeIf(set("scope"), &d.Scope, to.Scope)
	takeIf(set("envelope"), &a.Envelope, given.Envelope)
	takeIf(set("key-format"), &a.KeyFormat, given.KeyFormat)
	takeIf(set("counter-digits"), &a.CounterDigits, given.CounterDigits)
	takeIf(set("counter-start"), &a.CounterStart, given.CounterStart)
	takeIf(set("max-length"), &a.MaxLength, given.MaxLength)
	takeIf(set("window"), &a.Window, given.Window)
	takeIf(set("receipt-timeout"), &a.ReceiptTimeout, given.ReceiptTimeout)
	takeIf(set("ordered"), &a.Ordered, given.Ordered)
	takeIf(set("as2-from"), &a.AS2From, given.AS2From)
	takeIf(set("as2-to"), &a.AS2To, given.AS2To)
	return a
}

func takeIf[T any](condition bool, field *T, value T) {
	if condition {
		*field = value
	}
}

// shownAgreement is the JSON of `dedup outbox agreements`.
type shownAgreement struct {
	Partner        string             `json:"partner"`
	Envelope       outbox.Envelope    `json:"envelope"`
	KeyFormat      string             `json:"keyFormat"`
	CounterDigits  int                `json:"counterDigits"`
	CounterStart   int64              `json:"counterStart"`
	MaxLength      int                `json:"maxLength"`
	Window         string             `json:"window"`
	ReceiptTimeout string             `json:"receiptTimeout"`
	Ordered        bool               `json:"ordered"`
	AS2From        string             `json:"as2From"`
	AS2To          string             `json:"as2To"`
	Destination    outbox.Destination `json:"destination"`
	Failure        string             `json:"failure"`
	PausedUntil    *time.Time         `json:"pausedUntil"`
}

func (o *outboxCommands) agreements() *cobra.Command {
	return &cobra.Command{
		Use:     "agreements [PARTNER]",
		Short:   "show agreements and failing destinations; -o json shows all settings",
		Example: "  dedup outbox agreements globex -o json",
		Args:    arguments(cobra.MaximumNArgs(1)),
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, args []string) error {
			partners, err := outbox.ListPartners(c.Context(), pool)
			if err != nil {
				return err
			}
			shown := []shownAgreement{}
			for _, p := range partners {
				if len(args) == 0 || p.Partner == args[0] {
					shown = append(shown, shownAgreement{
						p.Partner, p.Envelope, p.KeyFormat, p.CounterDigits, p.CounterStart, p.MaxLength, setting.FormatDuration(p.Window),
						setting.FormatDuration(p.ReceiptTimeout), p.Ordered, p.AS2From, p.AS2To, p.Destination, p.Failure, p.PausedUntil,
					})
				}
			}
			if len(args) > len(shown) {
				return fmt.Errorf("%w with partner %q", outbox.ErrNoAgreement, args[0])
			}
			return o.print(shown, func(w io.Writer) error { return writeAgreements(w, shown) })
		}),
	}
}

func writeAgreements(w io.Writer, agreements []shownAgreement) error {
	t := table.New(w, "PARTNER", "ENVELOPE", "FORMAT", "START", "WINDOW", "RECEIPT", "ORDERED", "AS2", "DESTINATION", "FAILURE")
	cell := func(separator string, parts ...string) string {
		parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
		return cmp.Or(escape([]byte(strings.Join(parts, separator)), false), "-")
	}
	for _, a := range agreements {
		until := ""
		if a.PausedUntil != nil {
			until = a.PausedUntil.UTC().Format(time.RFC3339)
		}
		t.Row(a.Partner, a.Envelope, cmp.Or(a.KeyFormat, "default"), fmt.Sprintf("%0*d", a.CounterDigits, a.CounterStart), a.Window, a.ReceiptTimeout, a.Ordered,
			cell(" to ", a.AS2From, a.AS2To), cell(" ", a.Destination.String(), a.Destination.Scope, a.Destination.Suffix), cell(", paused until ", a.Failure, until))
	}
	return t.Flush()
}

func (o *outboxCommands) skip() *cobra.Command {
	return &cobra.Command{
		Use:   "skip COUNT [PARTNER]",
		Short: "advance the counters after a restore, so that no key is issued twice",
		Long: "Run it before the application puts again. COUNT must be at least the most numbers that one counter has issued\n" +
			"or skipped since the backup. It also covers the types and days that the backup has no counter for.",
		Example: "  dedup outbox skip 1000",
		Args:    arguments(cobra.RangeArgs(1, 2)),
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, args []string) error {
			n, err := strconv.ParseInt(args[0], 10, 64)
			if err != nil {
				return usage(c, fmt.Errorf("COUNT is %q, not a whole number", args[0]))
			}
			partners, err := outbox.SkipCounters(c.Context(), pool, cmp.Or(args[1:]...), n)
			if err != nil || len(partners) == 0 {
				return cmp.Or(err, errors.New("no such agreement has keys with a counter; see dedup outbox agreements"))
			}
			return o.print(map[string]any{"skipped": n, "partners": partners}, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, "skipped", n, "for", strings.Join(partners, ", "))
				return err
			})
		}),
	}
}
