package cli

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/internal/rules"
	"dedupledger/topics/msgkey"
)

type searchFlags struct {
	scope, tenant, sha256, file, open string
	span                              spanFlags
	limit                             int
	archive                           bool
}

func newSearch(p *program) *cobra.Command {
	var f searchFlags
	c := &cobra.Command{
		Use:   "search (KEY | PREFIX* | --sha256 HASH | --file FILE | --open KIND) [flags]",
		Short: "find registrations by key, prefix, hash or file",
		Long: "Finds registrations in --scope, or in all flows the token may see. --file searches by the file's SHA-256\n" +
			"and by every key in its content, so a modified copy finds the original. If a prefix search does not\n" +
			"finish a month, it names the month on stderr and exits with 1. --open lists items of any age that await\n" +
			"review instead. Requires a running `dedup serve`.",
		Example: "  dedup search 'edifact:4098765000014:14/*' --scope acme:edifact\n" +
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
	f.span.add(c)
	archiveFlag(c, &f.archive)
	limitFlag(c, &f.limit, defaultRows)
	return c
}

func (f *searchFlags) run(c *cobra.Command, p *program, key string) error {
	if err := f.check(key); err != nil {
		return usage(c, err)
	}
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
	queries, err := f.what(p, key)
	if err != nil {
		return err
	}
	for _, q := range queries {
		maps.Copy(q, where)
	}
	if f.open != "" {
		return listOpenItems(f.limit, inFlow).run(c, p, queries...)
	}
	return listRegistrations(f.limit, inFlow, len(queries) > 1).run(c, p, queries...)
}

func (f *searchFlags) check(key string) error {
	ways := slices.DeleteFunc([]string{key, f.sha256, f.file, f.open}, func(way string) bool { return way == "" })
	switch {
	case len(ways) != 1:
		return errors.New("exactly one of KEY, PREFIX*, --sha256, --file and --open is required")
	case key == "*":
		return errors.New(`"*": a prefix needs at least one character, as in edifact:*`)
	case f.sha256 != "" && !sha256Hex.MatchString(f.sha256):
		return fmt.Errorf("--sha256 %q: must be 64 hexadecimal digits", f.sha256)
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
func (f *searchFlags) what(p *program, key string) ([]url.Values, error) {
	switch prefix, isPrefix := strings.CutSuffix(key, "*"); {
	case f.open != "":
		return []url.Values{{"state": {"open"}, "status": {strings.ToUpper(f.open)}}}, nil
	case f.sha256 != "":
		return []url.Values{{"payloadSha256": {strings.ToLower(f.sha256)}}}, nil
	case isPrefix:
		return []url.Values{{"keyPrefix": {prefix}}}, nil
	case key != "":
		return []url.Values{{"key": {key}}}, nil
	}
	value, err := p.read(f.file)
	if err != nil {
		return nil, err
	}
	queries := []url.Values{{"payloadSha256": {fmt.Sprintf("%x", msgkey.PayloadSHA256(value))}}}
	for _, key := range keysIn(value) {
		queries = append(queries, url.Values{"key": {key}})
	}
	return queries, nil
}

// keysIn returns every key an extractor finds in value, with and without a date.
func keysIn(value []byte) (keys []string) {
	for _, name := range msgkey.Names() {
		for v := msgkey.Version1; v <= msgkey.Latest && name != msgkey.Content; v++ { // the hash is searched anyway
			chain, err := msgkey.Options{Version: v, Lenient: true}.NewChain(name)
			if err != nil {
				continue // it needs a flow's settings
			}
			if found, code := chain.Extract(&msgkey.Message{Value: value}); code == "" {
				keys = append(keys, found.Key, found.KeyWithDate())
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
