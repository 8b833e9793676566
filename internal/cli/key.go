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
	"dedupledger/internal/explain"
	"dedupledger/topics/msgkey"
)

// maxMessage limits the input size. It exceeds any Kafka record.
const maxMessage = 1 << 30

const headerPointers = explain.PointersHeader

// keyFlags holds the flags of `dedup key`.
type keyFlags struct {
	format, scope string
	headers       []string
	lenient       bool
}

func newKey(p *program) *cobra.Command {
	var f keyFlags
	c := &cobra.Command{
		Use:   "key [flags] FILE...|-",
		Short: "print a message's dedup key and payload hash",
		Long: "Prints the dedup key that the filter would extract from each file. -o json (jsonl for several files)\n" +
			"adds the extractor, payload size and SHA-256. If a file has no key, the reason code goes to stderr,\n" +
			"after the file name if there are several, and the exit code is 1. For a file with several\n" +
			"interchanges it lists their control numbers.\n\n" +
			"Without --scope no rules are read, so the key has no with_date suffix. With --scope it applies that\n" +
			"flow's rules and shows every extractor tried, each key field with its header or byte offset (from\n" +
			"0), aliases, hashes and the source of each setting.\n\n" +
			"--format json and xml read their paths from --header x-dedup-pointers='/order/id /seller'.",
		Example: "  dedup key invoice.edi\n" +
			"  dedup key --format as2 --header Message-ID='<1@x>' --header AS2-From=ACME message.bin\n" +
			"  dedup key -o jsonl inbox/*.edi\n" +
			"  dedup key --scope acme:as4 --header content-type='multipart/related' message.mime -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underAsk, opens: opensNone, formats: outputTable + " " + outputJSON + " " + outputLines},
		Args:        arguments(atLeastOneFile),
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case f.scope != "" && (f.lenient || c.Flags().Changed("format")):
				return usage(c, errors.New("--scope uses the flow's extractors and options: omit --format and --lenient"))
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
			return p.keysOf(args, extract)
		},
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&f.format, "format", msgkey.Auto, "`F`: "+strings.Join(msgkey.Names(), ", ")+
		"; auto uses a dedup-key header, or else detects the payload format")
	c.Flags().StringArrayVar(&f.headers, "header", nil, "record header `K=V`; repeatable, the last value of a name wins")
	c.Flags().BoolVar(&f.lenient, "lenient", false, "skip trailer validation, like a rule with lenient: true")
	c.Flags().StringVar(&f.scope, "scope", "", "apply and explain the rules of this `TENANT:FLOW`")
	return c
}

// extractor returns the extraction function selected by --scope or --format.
func (p *program) extractor(c *cobra.Command, f *keyFlags, header headerFunc) (func([]byte) *client.KeyReport, error) {
	if f.scope != "" {
		if err := oneFlow(c, []string{f.scope}); err != nil {
			return nil, usage(c, fmt.Errorf("--scope: %w", err))
		}
		return p.flowExtractor(f, header)
	}
	extract, err := f.extract(header)
	if err != nil {
		return nil, usage(c, err)
	}
	return extract, nil
}

// keysOf prints each file's key and stops at the first unreadable file.
func (p *program) keysOf(files []string, extract func([]byte) *client.KeyReport) error {
	failed := false
	for _, name := range files {
		value, err := p.read(name)
		if err != nil {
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
	extract, err := explain.Extract(msgkey.Latest, f.format, f.lenient, header)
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
	in := p.stdin
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("opening the message: %w", err)
		}
		defer func() { _ = f.Close() }()
		in = f
	}
	value, err := io.ReadAll(io.LimitReader(in, maxMessage+1))
	if err != nil {
		return nil, fmt.Errorf("reading the message: %w", err)
	}
	if len(value) > maxMessage {
		return nil, errors.New("the message is larger than 1GiB")
	}
	return value, nil
}
