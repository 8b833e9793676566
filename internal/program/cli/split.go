package cli

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/keys/split"
	"dedupledger/topics"
)

// splitResult is the JSON output of `dedup split`.
type splitResult struct {
	SHA256 string   `json:"sha256"`
	Files  []string `json:"files"`
	Fault  string   `json:"fault,omitempty"`
	// Repeats has the header split-repeat of the files that need one.
	Repeats map[string]int `json:"repeats,omitempty"`
	// Beside has the names in their package of the files that need the header split-beside.
	Beside map[string]string `json:"beside,omitempty"`
}

func newSplit(p *program) *cobra.Command {
	var out string
	var lenient bool
	c := &cobra.Command{
		Use:   "split FILE --out DIR",
		Short: "cut a batch, an IDoc packet or a package into single documents",
		Long: "Writes the parts of FILE (- for stdin) to DIR, as the split stage would make them, and prints their\n" +
			"names in order. Their flow needs message_level: message. A ZIP, mail or other wrapper is opened. A file\n" +
			"with one message, or of another format, is copied unchanged. So is one of which the stage would\n" +
			"refuse anything, and the exit code is then 1. No file in DIR is ever replaced.",
		Example:     "  dedup split invoices.edi --out parts",
		Annotations: map[string]string{heading: underAlso, opens: opensNone},
		Args:        arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			if out == "" {
				return usage(c, errors.New("--out is required"))
			}
			return p.split(args[0], out, lenient)
		},
	}
	c.Flags().StringVar(&out, "out", "", "`DIR` for the parts; it is created if necessary")
	c.Flags().BoolVar(&lenient, "lenient", false, "also split X12 whose ISA is not padded, and batches that may be incomplete, for a flow with lenient: true")
	return c
}

func (p *program) split(name, dir string, lenient bool) error {
	value, err := p.readUpTo(name, split.MaxBytes)
	if err != nil && !errors.Is(err, errTooLarge) {
		return err
	}
	cut := p.readersOf(value)[0].Cut(value, nil, lenient)
	batch := cut.Batch
	if code := batch.Refused(); err != nil || code == split.CodeTooLarge || code == split.CodeTooManyParts {
		return fmt.Errorf("%q exceeds the limit of %d parts or %d MiB in all; nothing was written", name, split.MaxParts, split.MaxBytes>>20)
	}
	result := splitResult{SHA256: fmt.Sprintf("%x", msgkey.PayloadSHA256(value)), Fault: whyWhole(&cut), Repeats: map[string]int{}, Beside: map[string]string{}}
	if name == "-" {
		name = result.SHA256[:16] + ".edi"
	}
	content, n := batch.Part, batch.Len()
	if n == 0 || result.Fault != "" {
		content, n = func(int) []byte { return value }, 0
	} else if cut.Unpacked {
		name = strings.TrimSuffix(strings.TrimSuffix(name, ".gz"), ".p7m")
	}
	result.Files = partNames(filepath.Join(dir, filepath.Base(name)), n)
	for i := range n {
		if extension := ownExtension(&cut, i); extension != "" {
			result.Files[i] = strings.TrimSuffix(result.Files[i], filepath.Ext(name)) + extension
		}
		p.noteHeaders(&result, batch, i)
	}
	if err := p.writeParts(dir, result.Files, content); err != nil {
		return err
	}
	err = p.print(result, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, strings.Join(result.Files, "\n"))
		return err
	})
	if err == nil && result.Fault != "" {
		return fmt.Errorf("%q was copied whole, because %s", name, result.Fault)
	}
	return err
}

// noteHeaders says which headers the split stage would give a part.
func (p *program) noteHeaders(result *splitResult, batch *split.Batch, i int) {
	file := result.Files[i]
	if repeat := batch.Repeat(i); repeat > 0 {
		result.Repeats[file] = repeat
		p.progress("%q repeats a reference: produce it with the header %s: %d", file, split.HeaderRepeat, repeat)
	}
	if name := batch.Beside(i); name != "" {
		result.Beside[file] = name
		p.progress("%q is no document: produce it with the headers %s: true and %s: %q", file, split.HeaderBeside, topics.HeaderFileName, name)
	}
}

// readersOf is rules.Set.ReadersOf for the commands that also work without a valid configuration.
func (p *program) readersOf(file []byte) []container.Reader {
	explained, _, invalid := config.Explain(p.fileOrLocal(), p.environ)
	if invalid != nil || !explained.Set.Preset().Hub { // as without a file: a new hub's reader applies
		return []container.Reader{{}}
	}
	return explained.Set.ReadersOf(file, rules.EveryTenant())
}

// whyWhole returns "" unless a file that may have several messages was not split.
func whyWhole(cut *container.Cutting) string {
	if cut.Fault != nil {
		return cut.Fault.Error()
	}
	damage := cmp.Or(cut.Code, cut.Closed)
	if damage == split.CodeAttachments {
		return "its parts would lack another attachment"
	} else if damage != "" {
		return "it cannot be unpacked (" + string(damage) + ")"
	}
	return ""
}

var plainExtension = regexp.MustCompile(`\.[A-Za-z0-9]{1,8}$`)

// ownExtension returns "" for a part that keeps the extension of its file.
func ownExtension(cut *container.Cutting, i int) string {
	switch {
	case cut.Beside(i) != "":
		return cmp.Or(plainExtension.FindString(cut.Beside(i)), ".dat")
	case cut.Unpacked && container.IsZIP(cut.Part(i)): // a document with its attachments
		return ".zip"
	case cut.Unpacked && cut.Package:
		return extensionOf(cut.Part(i))
	}
	return ""
}

// extensionOf names a part of a package by its content. The package's own names are never used as paths.
func extensionOf(part []byte) string {
	switch format := msgkey.Sniff(part); {
	case format == msgkey.FormatXML, format == msgkey.FormatJSON:
		return "." + string(format)
	case bytes.HasPrefix(part, []byte("%PDF-")):
		return ".pdf"
	case container.Is(part):
		return ".p7m"
	}
	return ".edi"
}

// partNames numbers the parts so that their names sort in order.
func partNames(path string, n int) (names []string) {
	if n == 0 {
		return []string{path}
	}
	extension := filepath.Ext(path)
	for i := range n {
		names = append(names, fmt.Sprintf("%s.%0*d-of-%d%s", strings.TrimSuffix(path, extension), len(strconv.Itoa(n)), i+1, n, extension))
	}
	return names
}

// writeParts shows no part until all are complete, because a gateway may be watching dir.
func (p *program) writeParts(dir string, names []string, content func(int) []byte) (err error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("creating --out: %w", err)
	}
	staging, err := os.MkdirTemp(dir, ".dedup-split-")
	if err != nil {
		return fmt.Errorf("writing to --out: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(staging)) }()
	for i, name := range names {
		part := content(i)
		switch old, err := os.ReadFile(name); {
		case err == nil && !bytes.Equal(old, part):
			return fmt.Errorf("%q exists with other content; nothing was written", name)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return fmt.Errorf("writing to --out: %w", err)
		}
		if err := os.WriteFile(filepath.Join(staging, strconv.Itoa(i)), part, 0o640); err != nil { //nolint:gosec // the gateway may be another user of the group
			return fmt.Errorf("writing a part: %w", err)
		}
		if (i+1)%10_000 == 0 {
			p.progress("%d of %d parts", i+1, len(names))
		}
	}
	for i, name := range names {
		if err := os.Rename(filepath.Join(staging, strconv.Itoa(i)), name); err != nil {
			return fmt.Errorf("only %d of %d parts were written; repeat the command: %w", i, len(names), err)
		}
	}
	return nil
}
