package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/audit/explain"
)

// maxMessage limits the input size. It exceeds any Kafka record.
const maxMessage = 1 << 30

const headerPointers = explain.PointersHeader

const topicUsage = "take the ID from where this raw `TOPIC` has it (topics.ids)"

// keyFlags holds the flags of `dedup key`.
type keyFlags struct {
	format, scope string
	hash, topic   string
	recordKey     string
	headers       []string
	lenient       bool
}

func newKey(p *program) *cobra.Command {
	var f keyFlags
	c := &cobra.Command{
		Use:   "key [flags] FILE...|-",
		Short: "print a message's dedup key and payload hash",
		Long: "Prints each file's dedup key. For your hub's own key, give --scope. -o json (jsonl for several files)\n" +
			"adds the extractor, payload size and SHA-256. If a file has no key, the reason code goes to stderr,\n" +
			"after the file name if there are several, and the exit code is 1. For a file with several\n" +
			"interchanges it lists their control numbers.\n\n" +
			"Without --scope no rules apply: no preset, splitting or with_date. With --scope it applies that\n" +
			"flow's rules and shows every extractor tried, each key field with its header or byte offset (from\n" +
			"0), aliases, hashes and the source of each setting.\n\n" +
			"With --topic alone, each file is the value of a record in that raw topic, and the filter's own decoder\n" +
			"reads it. The tenant and the flow then come from the record: add its --record-key and each --header.\n\n" +
			"--hash body adds that payload hash, or raw if the mode cannot read the file. gzip, .p7m and\n" +
			"Factur-X PDFs are opened. A file above topics.max_record_bytes is refused.\n\n" +
			"--format json and xml read their paths from --header x-dedup-pointers='/order/id /seller'.",
		Example: "  dedup key invoice.edi\n" +
			"  dedup key --format as2 --header Message-ID='<1@x>' --header AS2-From=ACME message.bin\n" +
			"  dedup key --hash body invoice.pdf resend.xml\n" +
			"  dedup key -o jsonl inbox/*.edi\n" +
			"  dedup key --topic payments --header tenant-id=acme payment.json\n" +
			"  dedup key --scope acme:as4 --header content-type='multipart/related' message.mime -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underAsk, opens: opensNone, formats: outputTable + " " + outputJSON + " " + outputLines},
		Args:        arguments(atLeastOneFile),
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case f.scope != "" && (f.lenient || c.Flags().Changed("format")):
				return usage(c, errors.New("--scope uses the flow's extractors and options: omit --format and --lenient"))
			case f.recordKey != "" && (f.topic == "" || f.scope != ""):
				return usage(c, errors.New("--record-key needs --topic, without --scope"))
			case f.scope != "" && f.hash != "":
				return usage(c, errors.New("--scope shows the flow's own hash: omit --hash"))
			case f.topic != "" && (f.lenient || c.Flags().Changed("format") || f.hash != ""):
				return usage(c, errors.New("--topic uses the filter's rules: omit --format, --lenient and --hash"))
			case p.output == outputJSON && len(args) > 1:
				return usage(c, fmt.Errorf("--output json takes one file, got %d: use -o jsonl", len(args)))
			}
			header, err := lookUp(f.headers)
			if err != nil {
				return usage(c, err)
			}
			extract, err := p.extractor(c, &f, header)
			if err != nil {
				return err
			}
			report, err := withHash(extract, f.hash, header)
			if err != nil {
				return usage(c, fmt.Errorf("--hash: %w", err))
			}
			return p.keysOf(args, report)
		},
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&f.format, "format", msgkey.Auto, "`F`: "+strings.Join(msgkey.Names(), ", ")+
		"; auto uses a dedup-key header, or else detects the payload format")
	c.Flags().StringArrayVar(&f.headers, "header", nil, "record header `K=V`; repeatable, the last value of a name wins")
	c.Flags().BoolVar(&f.lenient, "lenient", false, "skip trailer validation, like a rule with lenient: true")
	c.Flags().StringVar(&f.hash, "hash", "", "also print the payload hash of this `MODE`: "+strings.Join(msgkey.ModeNames(), ", "))
	c.Flags().StringVar(&f.scope, "scope", "", "apply and explain the rules of this `TENANT:FLOW`")
	c.Flags().StringVar(&f.topic, "topic", "", topicUsage+"; without --scope, also the tenant and the flow")
	c.Flags().StringVar(&f.recordKey, "record-key", "", "with --topic: the Kafka record's `KEY`")
	return c
}

// extractor returns the extraction function selected by --scope, --topic or --format.
func (p *program) extractor(c *cobra.Command, f *keyFlags, header headerFunc) (func([]byte) *client.KeyReport, error) {
	if f.scope != "" {
		if err := oneFlow(c, []string{f.scope}); err != nil {
			return nil, usage(c, fmt.Errorf("--scope: %w", err))
		}
		return p.flowExtractor(c, f, header)
	}
	if f.topic != "" {
		return p.recordExtractor(c, f)
	}
	extract, err := f.extract(header)
	if err != nil {
		return nil, usage(c, err)
	}
	e, _, invalid := config.Explain(p.fileOrLocal(), p.environ)
	warns := invalid == nil && f.format == msgkey.Auto
	return func(value []byte) *client.KeyReport {
		k := extract(value)
		if !warns {
			return k
		}
		if note := (explain.Flows{Set: e.Set}).Note(k.Key, value, header); note != "" {
			p.note("warning: %s: --scope TENANT:FLOW", note)
			warns = false
		}
		return k
	}, nil
}

// fileOrLocal returns the named configuration, or else the local one if it exists.
func (p *program) fileOrLocal() string {
	if p.skipsLocalFile() {
		return localFile
	}
	return p.file()
}

// keysOf prints each file's key and stops at the first unreadable file.
func (p *program) keysOf(files []string, extract func([]byte) keyResult) error {
	failed, limit := false, p.maxRecordBytes()
	for _, name := range files {
		value, err := p.readUpTo(name, limit)
		switch {
		case errors.Is(err, errTooLarge):
			p.note("%s: record.too_large: the file is larger than topics.max_record_bytes, %d bytes", name, limit)
			failed = true
			continue
		case err != nil:
			return err
		}
		result := extract(value)
		if len(files) > 1 || p.output == outputLines {
			result.File = name
		}
		if err := p.printKeyed(result, len(files) > 1); err != nil {
			return err
		}
		switch {
		case result.Code == "":
		case len(files) == 1:
			return bareError(result.Code)
		default:
			p.note("%s: %s", name, result.Code)
			failed = true
		}
	}
	if failed {
		return errSaid
	}
	return nil
}

// maxRecordBytes is the filter's limit. The command also works without a valid configuration.
func (p *program) maxRecordBytes() int64 {
	cfg, _, err := config.Load(p.file(), p.environ, "topics.max_record_bytes")
	if err != nil {
		p.progress("the configuration is invalid, so topics.max_record_bytes has its default")
		cfg = config.Default()
	}
	return cfg.Topics.MaxRecordBytes
}

// errSaid exits with code 1 when the errors have already been printed.
var errSaid = bareError("")

func atLeastOneFile(_ *cobra.Command, args []string) error {
	if len(args) == 0 {
		return errors.New("expected at least one FILE, or - for stdin")
	}
	return nil
}

// extract returns the extractor named by --format; auto is the default rule's chain.
func (f *keyFlags) extract(header headerFunc) (func([]byte) *client.KeyReport, error) {
	extract, err := explain.Extract(msgkey.CurrentVersion(), f.format, f.lenient, header)
	refused, isOption := errors.AsType[*msgkey.OptionError](err)
	switch {
	case err == nil:
		return extract, nil
	case isOption && refused.Value == "" && f.format == msgkey.XML:
		return nil, fmt.Errorf("--format xml needs paths: add --header %s='/Order/Number', or use --scope with a flow that has xml_paths", headerPointers)
	case isOption && refused.Value == "":
		return nil, fmt.Errorf("--format json needs pointers: add --header %s='/order/id', or use --scope with a flow that has json_pointers", headerPointers)
	case isOption:
		return nil, fmt.Errorf("--header %s %q: %s", headerPointers, refused.Value, refused.Why)
	default:
		return nil, fmt.Errorf("--format: %w", err)
	}
}

// headerFunc looks up record headers for msgkey.Message.
type headerFunc = explain.Headers

// lookUp parses --header flags. As in a record, names ignore case and repeated headers are
// indexed from the last.
func lookUp(headers []string) (headerFunc, error) {
	for _, h := range headers {
		if name, _, ok := strings.Cut(h, "="); !ok || name == "" {
			return nil, fmt.Errorf("--header %q: write NAME=VALUE", h)
		}
	}
	return func(wanted string, back int) ([]byte, bool) {
		for _, h := range slices.Backward(headers) {
			name, value, _ := strings.Cut(h, "=")
			if !strings.EqualFold(name, wanted) {
				continue
			}
			if back == 0 {
				return []byte(value), true
			}
			back--
		}
		return nil, false
	}, nil
}

// read takes a whole file, or stdin for "-".
func (p *program) read(name string) ([]byte, error) {
	value, err := p.readUpTo(name, maxMessage)
	if errors.Is(err, errTooLarge) {
		return nil, fmt.Errorf("%w: the limit is 1GiB", err)
	}
	return value, err
}

var errTooLarge = errors.New("the message is too large")

func (p *program) readUpTo(name string, limit int64) ([]byte, error) {
	in := p.stdin
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("opening the message: %w", err)
		}
		defer func() { _ = f.Close() }()
		in = f
	}
	value, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, fmt.Errorf("reading the message: %w", err)
	}
	if int64(len(value)) > limit {
		return nil, errTooLarge
	}
	return value, nil
}
