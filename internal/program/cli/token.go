package cli

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/internal/config/auth"
	"dedupledger/internal/keys/rules"
)

// secretBytes is the number of random bytes in a token.
const secretBytes = 32

func newToken(p *program) *cobra.Command {
	return withSubcommands(&cobra.Command{
		Use:   "token new|hash|secret",
		Short: "new | hash | secret: manage API tokens",
		Long: "A token identifies an API client. http.tokens_file stores only its SHA-256, tenants and roles,\n" +
			"so a lost token cannot be recovered: create a new one. Without that file, the only token is the\n" +
			"ledger's secret.",
		Example:     "  dedup token new as4-gateway --tenants 'acme,beta' --roles register",
		Annotations: map[string]string{heading: underRun, opens: opensNone},
	}, newTokenNew(p), newTokenHash(p), newTokenSecret(p))
}

// tokenLine holds the input and output of `dedup token new`.
type tokenLine struct {
	Token   string   `json:"token"`
	Name    string   `json:"name"`
	SHA256  string   `json:"sha256"`
	Tenants []string `json:"tenants"`
	Roles   []string `json:"roles"`
	Rate    string   `json:"rate,omitempty"`
	Expires string   `json:"expires,omitempty"`
	Line    string   `json:"line"` // for the tokens file
}

func newTokenNew(p *program) *cobra.Command {
	var (
		l             tokenLine
		expires, file string
	)
	c := &cobra.Command{
		Use:   "new NAME --tenants GLOBS --roles ROLES [flags]",
		Short: "create a token and its tokens file entry",
		Long: "Prints the token on the first line and its entry for http.tokens_file on the second. The token is\n" +
			"not stored. NAME identifies the client in every registration, so keep the name when you\n" +
			"rotate a token.\n\n" +
			"With --add-to it adds the entry to the tokens file, and prints only the token. A server that uses\n" +
			"the file accepts the token within a second.",
		Example: "  dedup token new as4-gateway --tenants 'acme,beta' --roles register --rate 500/s\n" +
			"  dedup token new maria --tenants '*' --roles read,operate --expires 90d --add-to tokens.yaml > token",
		Args: arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			l.Name = args[0]
			if err := l.complete(expires, time.Now()); err != nil {
				return usage(c, err)
			}
			show := func(text string) error {
				return p.print(l, func(w io.Writer) error {
					_, err := fmt.Fprintln(w, text)
					return err
				})
			}
			if !c.Flags().Changed("add-to") {
				return show(l.Token + "\n" + l.Line)
			}
			if err := auth.Add(file, l.Line, func() error { return show(l.Token) }); err != nil {
				return fmt.Errorf("adding the token: %w", err)
			}
			p.progress("added %s to %s; any earlier token of that name works until you remove its entry", l.Name, file)
			return nil
		},
	}
	c.Flags().SortFlags = false
	c.Flags().StringSliceVar(&l.Tenants, "tenants", nil, "allowed tenants as `GLOBS`: acme,beta-*; '*' for all")
	c.Flags().StringSliceVar(&l.Roles, "roles", nil, "`ROLES` to grant: register, read, operate, payload, reject")
	c.Flags().StringVar(&l.Rate, "rate", "", "rate limit as `N/s`, such as 500/s")
	c.Flags().StringVar(&expires, "expires", "", "expiry `TIME`: RFC 3339, or a duration such as 90d")
	c.Flags().StringVar(&file, "add-to", "", "add the entry to this tokens `FILE`, which is created if necessary")
	return c
}

// complete validates the input like a tokens file entry and generates the token.
func (l *tokenLine) complete(expires string, now time.Time) error {
	if err := auth.NameError(l.Name); err != nil {
		return fmt.Errorf("NAME %q: %w", l.Name, err)
	}
	if len(l.Tenants) == 0 {
		return errors.New("--tenants is required; use '*' for all tenants")
	}
	if _, err := rules.NewTenants(l.Tenants...); err != nil {
		return fmt.Errorf("--tenants: %w", err)
	}
	if _, err := auth.ParseRoles(l.Roles); err != nil {
		return fmt.Errorf("--roles: %w", err)
	}
	if l.Rate != "" {
		if _, err := auth.ParseRate(l.Rate); err != nil {
			return fmt.Errorf("--rate %q: %w", l.Rate, err)
		}
	}
	if expires != "" {
		at, err := timeAhead(expires, now)
		if err != nil {
			return fmt.Errorf("--expires %q: %w", expires, err)
		}
		if !at.After(now) {
			return fmt.Errorf("--expires %q: must be in the future", expires)
		}
		l.Expires = at.UTC().Format(time.RFC3339)
	}
	secret := make([]byte, secretBytes)
	_, _ = rand.Read(secret) // never fails
	l.Token = base64.RawURLEncoding.EncodeToString(secret)
	l.SHA256 = digest(l.Token)
	l.Line = l.yaml()
	return nil
}

func digest(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// yaml formats the entry. Globs are quoted because * and { are YAML syntax.
func (l *tokenLine) yaml() string {
	quoted := make([]string, len(l.Tenants))
	for i, t := range l.Tenants {
		quoted[i] = `"` + t + `"`
	}
	line := fmt.Sprintf(`  - {name: "%s", sha256: "%s", tenants: [%s], roles: [%s]`, l.Name, l.SHA256, strings.Join(quoted, ", "), strings.Join(l.Roles, ", "))
	if l.Rate != "" {
		line += ", rate: " + l.Rate
	}
	if l.Expires != "" {
		line += ", expires: " + l.Expires
	}
	return line + "}"
}

func newTokenHash(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "hash < TOKEN",
		Short: "print a token's SHA-256 for the tokens file",
		Long: "Reads a token from stdin, ignoring trailing newlines, and prints its SHA-256 for the tokens file.\n" +
			"It takes no argument, because arguments are visible in the process list.",
		Example: "  dedup token hash < /run/secrets/dedup-token",
		Args:    arguments(cobra.NoArgs),
		RunE: func(*cobra.Command, []string) error {
			const limit = 4096
			text, err := io.ReadAll(io.LimitReader(p.stdin, limit+1))
			if err != nil {
				return fmt.Errorf("reading the token: %w", err)
			}
			secret := strings.TrimRight(string(text), "\r\n")
			switch {
			case secret == "":
				return errors.New("no token on stdin")
			case len(text) > limit:
				return fmt.Errorf("the token is longer than %d bytes", limit)
			case strings.ContainsFunc(secret, func(r rune) bool { return r <= ' ' || r > '~' }):
				return errors.New("the token must be printable ASCII without spaces")
			}
			sum := digest(secret)
			return p.print(map[string]string{"sha256": sum}, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, sum)
				return err
			})
		},
	}
}
