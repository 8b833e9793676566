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

	"dedupledger/internal/api/auth"
	"dedupledger/internal/rules"
)

// secretBytes of randomness are in a token.
const secretBytes = 32

func newToken(p *program) *cobra.Command {
	c := &cobra.Command{
		Use:   "token new|hash",
		Short: "new | hash: tokens of those who call the API",
		Long: "A token says who calls the API. The file that http.tokens_file names holds its SHA-256 alone, with the\n" +
			"tenants and roles that it is good for; who lost a token gets another one.",
		Example:     "  dedup token new as4-gateway --tenants 'acme,beta' --roles register",
		Annotations: map[string]string{heading: underRun, opens: opensNone},
		Args:        noArguments,
		RunE:        needsCommand,

		DisableFlagsInUseLine: true,
	}
	c.AddCommand(newTokenNew(p), newTokenHash(p))
	return c
}

// tokenLine is what `dedup token new` is told, and the entry that it makes.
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
		l       tokenLine
		expires string
	)
	c := &cobra.Command{
		Use:   "new NAME --tenants GLOBS --roles ROLES [flags]",
		Short: "make a token and print it, once, with the line for the tokens file",
		Long: "Prints the token on the first line, for the client, and on the second the entry for the file that\n" +
			"http.tokens_file names. The token is kept nowhere. NAME is the client: it stands in the origin of all that\n" +
			"is registered with the token, so that a new token of the same client has the same name.",
		Example: "  dedup token new as4-gateway --tenants 'acme,beta' --roles register --rate 500/s\n" +
			"  dedup token new maria --tenants '*' --roles read,operate --expires 90d",
		Args: arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			l.Name = args[0]
			if err := l.complete(expires, time.Now()); err != nil {
				return usage(c, err)
			}
			return p.print(l, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "%s\n%s\n", l.Token, l.Line)
				return err
			})
		},
	}
	c.Flags().SortFlags = false
	c.Flags().StringSliceVar(&l.Tenants, "tenants", nil, "`GLOBS` of the tenants it is good for: acme,beta-*; '*' for all")
	c.Flags().StringSliceVar(&l.Roles, "roles", nil, "some `ROLES` of register, read, operate, payload")
	c.Flags().StringVar(&l.Rate, "rate", "", "at most `N/s` calls per second, as 500/s")
	c.Flags().StringVar(&expires, "expires", "", "`TIME` at which it ends, RFC 3339, or how long until then, as 90d")
	return c
}

// complete checks what was asked for as the tokens file is checked, and makes the
// token.
func (l *tokenLine) complete(expires string, now time.Time) error {
	if err := auth.NameError(l.Name); err != nil {
		return fmt.Errorf("NAME %q: %w", l.Name, err)
	}
	if len(l.Tenants) == 0 {
		return errors.New("--tenants is needed: which tenants is it good for? '*' for all")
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
			return fmt.Errorf("--expires %q: that is over already", expires)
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

// yaml is the entry. What is quoted is not: globs begin with * or {, which mean
// something else in YAML.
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
		Short: "the SHA-256 of a token, for the tokens file",
		Long: "Reads a token from stdin and prints its SHA-256 as the member sha256 of the tokens file has it. Line ends\n" +
			"at its end are not part of it. It takes no argument: those stand in the list of processes.",
		Example: "  dedup token hash < /run/secrets/dedup-token",
		Args:    arguments(cobra.NoArgs),
		RunE: func(*cobra.Command, []string) error {
			const most = 4096
			text, err := io.ReadAll(io.LimitReader(p.stdin, most+1))
			if err != nil {
				return fmt.Errorf("reading the token: %w", err)
			}
			secret := strings.TrimRight(string(text), "\r\n")
			switch {
			case secret == "":
				return errors.New("no token on stdin")
			case len(text) > most:
				return fmt.Errorf("the token is longer than %d bytes", most)
			case strings.ContainsFunc(secret, func(r rune) bool { return r <= ' ' || r > '~' }):
				return errors.New("the token has blanks or characters that no header can carry")
			}
			sum := digest(secret)
			return p.print(map[string]string{"sha256": sum}, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, sum)
				return err
			})
		},
	}
}
