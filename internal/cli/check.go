package cli

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/setting"
	"dedupledger/topics/msgkey"
)

// Exit codes of `dedup check --exit-code`; scripts rely on them.
const (
	exitSeen  = 3
	exitDrift = 4
)

// checkFlags are what `dedup check` is told.
type checkFlags struct {
	scope, key, payload, sha256, attempt, ttl, source string
	peek, fresh, exitCode                             bool
}

func newCheck(p *program) *cobra.Command {
	var f checkFlags
	c := &cobra.Command{
		Use:   "check --scope SCOPE --key KEY (--payload FILE | --sha256 HASH) [flags]",
		Short: "checkAndRegister from a shell",
		Long: "Asks a running `dedup serve` whether a message was here before, and registers it if not. NEW: go on with it.\n" +
			"SEEN: it was here. DRIFT: its key was, with another payload. Anything else is no verdict: it exits with 1, and\n" +
			"the call may be made again.\n\n" +
			"--attempt names the delivery (a queue's message id, a file's path and time), the same when it is tried again:\n" +
			"then the answer is the same, too, and a NEW whose answer was lost is NEW once more. Without it such a message\n" +
			"is SEEN.",
		Example: "  dedup check --scope acme:as4 --key 1@x --payload m.xml --exit-code\n" +
			"  dedup check --scope acme:sftp --key order-77001 --sha256 \"$(sha256sum < m.edi | cut -c1-64)\" --attempt \"$PWD/m.edi\"",
		Annotations: map[string]string{heading: underAsk, opens: opensServer},
		Args:        arguments(cobra.NoArgs),
		RunE:        func(c *cobra.Command, _ []string) error { return f.run(c, p) },
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&f.scope, "scope", "", "`SCOPE`: tenant:flow, or the flow alone with a token of one tenant")
	c.Flags().StringVar(&f.key, "key", "", "`KEY` of the message, as dedup key prints it, or any other text")
	c.Flags().StringVar(&f.payload, "payload", "", "`FILE` that holds the message, - for stdin: its SHA-256 is sent")
	c.Flags().StringVar(&f.sha256, "sha256", "", "`HASH`: SHA-256 of the message, 64 hexadecimal digits")
	c.Flags().StringVar(&f.attempt, "attempt", "", "`NAME` of this delivery, the same when it is repeated")
	c.Flags().StringVar(&f.ttl, "ttl", "", "`DURATION` of the window of a NEW, as 30d; without it the flow's")
	c.Flags().StringVar(&f.source, "source", "", "`SERVICE` that asks, shown to auditors")
	c.Flags().BoolVar(&f.peek, "peek", false, "tell what the verdict would be; register and count nothing (role read)")
	c.Flags().BoolVar(&f.fresh, "fresh", false, "ask PostgreSQL, whatever Redis knows")
	c.Flags().BoolVar(&f.exitCode, "exit-code", false, "exit with 0 for NEW, 3 for SEEN, 4 for DRIFT")
	return c
}

const checkColumns = "status payloadHashDrift retryCount scope key id firstSeenAt expiresAt firstPayloadSha256 answeredBy sameAttempt"

func (f *checkFlags) run(c *cobra.Command, p *program) error {
	body, err := f.request(c, p)
	if err != nil {
		return err
	}
	server, err := p.client(c)
	if err != nil {
		return err
	}
	var answer checkAnswer
	if f.peek {
		err = peek(c.Context(), server, body, &answer)
	} else {
		err = server.Post(c.Context(), "/v1/check-and-register", body, &answer)
	}
	if err != nil {
		return err
	}
	if err := p.printAnswer(answer.raw, answer.table, checkColumns, answer.raw); err != nil {
		return err
	}
	return answer.exit(f.exitCode)
}

var sha256Hex = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)

// request is the body, or a usage error. What the server checks as well is left to it.
func (f *checkFlags) request(c *cobra.Command, p *program) (*client.CheckRequest, error) {
	switch {
	case f.scope == "" || f.key == "":
		return nil, usage(c, errors.New("--scope and --key are needed"))
	case (f.payload == "") == (f.sha256 == ""):
		return nil, usage(c, errors.New("one of --payload and --sha256 is needed"))
	case f.peek && (f.attempt+f.ttl+f.source != "" || f.fresh):
		return nil, usage(c, errors.New("--peek registers nothing: leave out --attempt, --ttl, --source and --fresh"))
	case f.sha256 != "" && !sha256Hex.MatchString(f.sha256):
		return nil, usage(c, fmt.Errorf("--sha256 %q: write 64 hexadecimal digits", f.sha256))
	}
	body := &client.CheckRequest{Scope: f.scope, Key: f.key, PayloadSHA256: strings.ToLower(f.sha256)}
	if f.ttl != "" {
		d, err := setting.Duration(f.ttl)
		if err == nil && d%time.Second != 0 {
			err = errors.New("write whole seconds, as 90s or 30d")
		}
		if err != nil {
			return nil, usage(c, fmt.Errorf("--ttl %q: %w", f.ttl, err))
		}
		seconds := int64(d / time.Second)
		body.TTLSeconds = &seconds
	}
	if f.payload != "" {
		value, err := p.read(f.payload)
		if err != nil {
			return nil, err
		}
		sum := msgkey.PayloadSHA256(value)
		body.PayloadSHA256 = hex.EncodeToString(sum[:])
	}
	if f.attempt != "" {
		body.Attempt = &f.attempt
	}
	if f.source != "" {
		body.SourceService = &f.source
	}
	if f.fresh {
		body.Fresh = &f.fresh
	}
	return body, nil
}

// checkAnswer is what the API answered: as it is, for -o json, and what people read of
// it.
type checkAnswer struct {
	raw json.RawMessage

	client.Verdict
	peeked bool
}

// UnmarshalJSON implements json.Unmarshaler.
func (a *checkAnswer) UnmarshalJSON(text []byte) error {
	if err := json.Unmarshal(text, &a.Verdict); err != nil {
		return err
	}
	a.raw = bytes.Clone(text)
	return a.Validate()
}

// verdict is NEW, SEEN or DRIFT.
func (a *checkAnswer) verdict() string {
	if a.PayloadHashDrift {
		return "DRIFT"
	}
	return a.Status
}

func (a *checkAnswer) table(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	row := func(name, value string) {
		if value != "" {
			_, _ = fmt.Fprintf(t, "%s\t%s\n", name, value) // Flush has the error
		}
	}
	row("verdict", a.verdict())
	if a.SameAttempt {
		row("", "the same attempt was answered so before")
	}
	if a.peeked {
		row("", "only looked: nothing was registered")
	}
	row("scope", a.Scope)
	row("ledger scope", a.LedgerScope)
	row("key", a.Key)
	if a.ID != uuid.Nil {
		row("id", a.ID.String())
	}
	row("first seen", a.FirstSeenAt.String())
	row("first sha256", a.FirstSHA256)
	row("window until", a.ExpiresAt.String())
	if a.Status != "NEW" {
		row("repeats", fmt.Sprint(a.RetryCount))
	}
	row("reason", a.Reason)
	row("answered by", map[string]string{"hot": "Redis", "cold": "PostgreSQL"}[a.AnsweredBy])
	return t.Flush()
}

// exit is the code that --exit-code asks for.
func (a *checkAnswer) exit(wanted bool) error {
	code := map[string]exitCode{"SEEN": exitSeen, "DRIFT": exitDrift}[a.verdict()]
	if !wanted || code == exitDone {
		return nil
	}
	return code
}
