package cli

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/audit/keysearch"
	"dedupledger/internal/keys/rules"
)

type searchFlags struct {
	scope, tenant, sha256, file, open string
	span                              spanFlags
	limit                             int
	archive, exact, thorough, copies  bool
}

func newSearch(p *program) *cobra.Command {
	var f searchFlags
	c := &cobra.Command{
		Use:   "search (NUMBER | KEY | PREFIX* | --sha256 HASH | --file FILE | --open KIND) [flags]",
		Short: "find messages by number, key, prefix, hash or file",
		Long: "Finds registrations in --scope, or in all flows the token may see, and then the duplicates and dead\n" +
			"letters with what became of each. csv and jsonl list those only with --copies. NUMBER is any field of\n" +
			"a key, such as an ID or an invoice or control number, or else a dedup-id, file name or Message-ID;\n" +
			"* is a wildcard. --file searches by the file's SHA-256\n" +
			"and by every key in its content, so a modified copy finds the original. A month that the search did not\n" +
			"finish is named on stderr; the exit code is then 1, unless the argument was found as a whole key. --open\n" +
			"lists items of any age that await review instead. Needs `dedup run` or `dedup serve`.",
		Example: "  dedup search RE-2026-0042\n  dedup search 'edifact:4098765000014:14/*' --scope acme:as2\n" +
			"  dedup search --scope 'acme:*' --file invoice.xml --since 400d -o csv\n  dedup search --open drift",
		Annotations: map[string]string{heading: underAsk, opens: opensServer},
		Args:        arguments(cobra.MaximumNArgs(1)),
		RunE:        func(c *cobra.Command, args []string) error { return f.run(c, p, strings.Join(args, "")) },
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&f.scope, "scope", "", "`SCOPE` as tenant:flow, or a glob such as acme:* (default: all flows)")
	c.Flags().StringVar(&f.tenant, "tenant", "", "a `TENANT`, or a glob such as acme-*")
	c.Flags().StringVar(&f.sha256, "sha256", "", "`HASH`: SHA-256 of the payload, 64 hexadecimal digits")
	c.Flags().StringVar(&f.file, "file", "", "`FILE` that holds the payload, - for stdin")
	c.Flags().StringVar(&f.open, "open", "", "list the open items of a `KIND`: drift or invalid")
	c.Flags().BoolVar(&f.copies, "copies", false, "list only the duplicates and dead letters; for identical duplicates give the key or hash, not a NUMBER")
	c.Flags().BoolVar(&f.exact, "exact", false, "look up the argument only as a whole key, or an ID without further parts, which never scans")
	c.Flags().BoolVar(&f.thorough, "thorough", false, "scan a large ledger for the server's whole http.search_timeout instead of two seconds")
	f.span.add(c)
	c.Flags().Lookup("since").Usage = sinceUsage + " (default: the longest window, at least 30 days)"
	archiveFlag(c, &f.archive)
	limitFlag(c, &f.limit, defaultRows)
	return c
}

func (f *searchFlags) run(c *cobra.Command, p *program, key string) error {
	if err := f.check(key); err != nil {
		return usage(c, err)
	}
	f.scope = storedScope(f.scope)
	where, inFlow, err := f.where()
	if err != nil {
		return usage(c, err)
	}
	if err := f.span.into(c, where, time.Now()); err != nil {
		return err
	}
	if f.archive {
		where.Set("archive", "true")
	}
	queries, err := f.what(c, p, key)
	if err != nil {
		return err
	}
	for _, q := range queries {
		maps.Copy(q, where)
	}
	if f.open != "" {
		return listOpenItems(f.limit, inFlow).run(c, p, queries...)
	}
	if f.copies {
		return listAllCopies(c, p, listCopies(f.limit, inFlow, len(queries) > 1), f.advice(key, len(queries)), queries)
	}
	list := listRegistrations(f.limit, inFlow, len(queries) > 1)
	whole := review.IDKeys(key)
	list.suffices = func(r *client.Registration) bool {
		return slices.Contains(whole, r.Key) || key != "" && r.MessageID == key
	}
	list.advice = f.advice(key, len(queries))
	return list.run(c, p, queries...)
}

// advice explains an empty result. A file has one query for its hash and one per key.
func (f *searchFlags) advice(key string, queries int) string {
	const byHash = "A hash finds only the same bytes. Duplicates beyond sightings.keep_per_key are not stored; search for their key."
	switch {
	case f.sha256 != "":
		return byHash
	case f.exact:
		return "An ID that the record key or another field joins is only a part of its key. Search without --exact."
	case f.file != "" && queries == 1:
		return "The file contains no key. " + byHash
	case sha256Hex.MatchString(key):
		return "Only keys are searched. For a payload hash, use --sha256."
	}
	return "Only keys, file names, Message-IDs and the numbers that identify a message are searched. Try its control number, --file or an earlier --since.\n" + keysearch.Batches
}

func (f *searchFlags) check(key string) error {
	ways := slices.DeleteFunc([]string{key, f.sha256, f.file, f.open}, func(way string) bool { return way == "" })
	switch {
	case len(ways) != 1:
		return errors.New("exactly one of NUMBER, KEY, PREFIX*, --sha256, --file and --open is required")
	case key == "*":
		return errors.New(`"*": a prefix needs at least one character, as in edifact:*`)
	case f.sha256 != "" && !sha256Hex.MatchString(f.sha256):
		return fmt.Errorf("--sha256 %q: must be 64 hexadecimal digits; tables show only the first 12, and -o csv has all", f.sha256)
	case f.open != "" && f.open != "drift" && f.open != "invalid":
		return fmt.Errorf("--open %q: must be drift or invalid", f.open)
	}
	return nil
}

// where returns the scope parameters and a local flow filter. The server matches only
// tenant globs, and stores open items under their namespace.
func (f *searchFlags) where() (q url.Values, inFlow func(string) bool, err error) {
	q = url.Values{"scope": {f.scope}, "tenant": {f.tenant}}
	inFlow = func(string) bool { return true }
	if tenant, flow, both := strings.Cut(f.scope, ":"); both && (f.open != "" || strings.ContainsAny(f.scope, "*?{")) {
		flows, err := rules.NewTenants(flow) // flow and tenant names share one syntax
		if err != nil || tenant == "" || f.tenant != "" {
			return nil, nil, fmt.Errorf("--scope %q: must be tenant:flow, each a name or a glob, and cannot be combined with --tenant", f.scope)
		}
		q, inFlow = url.Values{"tenant": {tenant}}, flows.Has
	}
	maps.DeleteFunc(q, func(_ string, v []string) bool { return v[0] == "" })
	return q, inFlow, nil
}

// what returns one query per key or hash.
func (f *searchFlags) what(c *cobra.Command, p *program, key string) ([]url.Values, error) {
	switch {
	case f.open != "":
		return []url.Values{{"state": {"open"}, "status": {strings.ToUpper(f.open)}}}, nil
	case f.sha256 != "":
		return []url.Values{{"payloadSha256": {strings.ToLower(f.sha256)}}}, nil
	case key != "" && f.exact:
		return byWholeKey(key), nil
	case key != "":
		return f.byText(key), nil
	}
	return f.byFile(c, p)
}

// byWholeKey asks for each key that a bare ID can have.
func byWholeKey(text string) (queries []url.Values) {
	if keys := review.IDKeys(text); len(keys) > 1 {
		for _, key := range keys[1:] {
			queries = append(queries, url.Values{"key": {key}})
		}
	}
	return append(queries, url.Values{"key": {keyArgument(text)}})
}

// byText sends text in another encoding as a whole key, and as fields the way keys spell them.
func (f *searchFlags) byText(text string) (queries []url.Values) {
	if !utf8.ValidString(text) {
		queries = append(queries, url.Values{"key": {keyArgument(text)}})
		var encoded []byte
		for _, c := range []byte(text) {
			if c < utf8.RuneSelf {
				encoded = append(encoded, c)
			} else {
				encoded = fmt.Appendf(encoded, "%%%02X", c)
			}
		}
		text = string(encoded)
	}
	q := url.Values{"q": {text}}
	if f.thorough && !f.copies {
		q.Set("thorough", "true")
	}
	return append(queries, q)
}
