package cli

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/base/table"
	"dedupledger/internal/core/msgkey"
)

// Exit codes of `dedup check --exit-code`; scripts rely on them.
const (
	exitSeen  = 3
	exitDrift = 4
)

type checkFlags struct {
	scope, key, payload, sha256, attempt, ttl, source string
	document, sender, topic                           string
	headers                                           []string
	peek, fresh, exitCode                             bool
}

func newCheck(p *program) *cobra.Command {
	var f checkFlags
	c := &cobra.Command{
		Use:   "check --scope SCOPE (--document FILE | --key KEY (--payload FILE | --sha256 HASH)) [flags]",
		Short: "check a message and register it if it is new",
		Long: "Checks a message against the ledger and registers it if it is new. NEW: process it. SEEN: it is a\n" +
			"duplicate. DRIFT: its key is known with a different payload. On an error the exit code is 1 and the\n" +
			"outcome may be unknown, so retry. Needs `dedup run` or `dedup serve`.\n\n" +
			"With --document the server judges the file as the filter would. A new version is DRIFT, but is to be\n" +
			"processed: the output says so, and --exit-code gives 0.\n\n" +
			"Set --attempt to a stable ID of the delivery, such as a queue's message ID. A retry with the same\n" +
			"attempt gets the same verdict. Without it, the retry of a NEW whose response was lost is SEEN.",
		Example: "  dedup check --scope acme:rest --document invoice.edi --attempt delivery-1 --exit-code\n" +
			"  dedup check --scope acme:as4 --key 1@x --payload m.xml --attempt delivery-1 --exit-code\n" +
			"  dedup check --scope acme:sftp --key order-77001 --sha256 \"$(sha256sum < m.edi | cut -c1-64)\" --attempt \"$PWD/m.edi\"",
		Annotations: map[string]string{heading: underAsk, opens: opensServer},
		Args:        arguments(cobra.NoArgs),
		RunE:        func(c *cobra.Command, _ []string) error { return f.run(c, p) },
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&f.scope, "scope", "", "`SCOPE` as tenant:flow; a single-tenant token may omit the tenant")
	c.Flags().StringVar(&f.document, "document", "", "send this `FILE`, or - for stdin, in place of a key and a hash")
	c.Flags().StringVar(&f.sender, "sender", "", "the partner's `NAME`, for a document that names none")
	c.Flags().StringVar(&f.topic, "topic", "", topicUsage)
	c.Flags().StringArrayVar(&f.headers, "header", nil, "record header `K=V` of the document; repeatable")
	c.Flags().StringVar(&f.key, "key", "", "message `KEY`: any text that identifies it within the flow")
	c.Flags().StringVar(&f.payload, "payload", "", "message `FILE`, or - for stdin; only its SHA-256 is sent")
	c.Flags().StringVar(&f.sha256, "sha256", "", "`HASH`: SHA-256 of the message, 64 hexadecimal digits")
	c.Flags().StringVar(&f.attempt, "attempt", "", "stable `NAME` of this delivery; reuse it on retries")
	c.Flags().StringVar(&f.ttl, "ttl", "", "window `DURATION` for a NEW, such as 30d (default: the flow's window)")
	c.Flags().StringVar(&f.source, "source", "", "calling `SERVICE`, shown to auditors")
	c.Flags().BoolVar(&f.peek, "peek", false, "predict the verdict without registering or counting (needs role read)")
	c.Flags().BoolVar(&f.fresh, "fresh", false, "bypass the Redis cache")
	c.Flags().BoolVar(&f.exitCode, "exit-code", false, "exit with 0 for NEW, 3 for SEEN, 4 for DRIFT")
	return c
}

const checkColumns = "status payloadHashDrift retryCount scope key id firstSeenAt expiresAt firstPayloadSha256 answeredBy sameAttempt"

func (f *checkFlags) run(c *cobra.Command, p *program) error {
	if f.document != "" || f.sender != "" || f.topic != "" || len(f.headers) > 0 {
		return f.runDocument(c, p)
	}
	body, err := f.request(c, p)
	if err != nil {
		return err
	}
	server, err := p.client(c)
	if err != nil {
		return err
	}
	var answer checkResult
	if f.peek {
		err = peek(c.Context(), server, body, &answer)
	} else {
		err = register(c.Context(), server, body, &answer)
	}
	if err != nil {
		return err
	}
	if err := p.printAnswer(answer.raw, answer.table, checkColumns, answer.raw); err != nil {
		return err
	}
	return answer.exit(f.exitCode)
}

func (f *checkFlags) runDocument(c *cobra.Command, p *program) error {
	if f.scope == "" || f.document == "" {
		return usage(c, errors.New("--scope and --document are required"))
	}
	_, err := lookUp(f.headers)
	if err := errors.Join(err, refuseFlags(c, "cannot be combined with --document", "key", "payload", "sha256", "ttl", "peek")); err != nil {
		return usage(c, err)
	}
	body := &client.DocumentRequest{Scope: f.scope, Topic: f.topic, Attempt: f.attempt, SourceService: f.source, Sender: f.sender, Headers: map[string]string{}}
	for _, h := range f.headers {
		name, value, _ := strings.Cut(h, "=")
		body.Headers[strings.ToLower(name)] = value
	}
	if body.Document, err = p.read(f.document); err != nil {
		return err
	}
	server, err := p.client(c)
	if err != nil {
		return err
	}
	v, err := server.CheckDocumentOnce(c.Context(), body)
	if err != nil {
		return err
	}
	answer := checkResult{raw: server.response(), Verdict: *v}
	return cmp.Or(p.printAnswer(answer.raw, answer.table, checkColumns+" process reason versionOf", answer.raw), answer.exit(f.exitCode && !*v.Process))
}

var sha256Hex = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)

// request builds the request body. Most validation is left to the server.
func (f *checkFlags) request(c *cobra.Command, p *program) (*client.CheckRequest, error) {
	switch {
	case f.scope == "" || f.key == "":
		return nil, usage(c, errors.New("--scope and --key are required"))
	case (f.payload == "") == (f.sha256 == ""):
		return nil, usage(c, errors.New("exactly one of --payload and --sha256 is required"))
	case f.peek && (f.attempt+f.ttl+f.source != "" || f.fresh):
		return nil, usage(c, errors.New("--peek cannot be combined with --attempt, --ttl, --source or --fresh"))
	case f.sha256 != "" && !sha256Hex.MatchString(f.sha256):
		return nil, usage(c, fmt.Errorf("--sha256 %q: must be 64 hexadecimal digits", f.sha256))
	}
	body := &client.CheckRequest{Scope: f.scope, Key: f.key, PayloadSHA256: strings.ToLower(f.sha256)}
	if f.ttl != "" {
		d, err := setting.Duration(f.ttl)
		if err == nil && d%time.Second != 0 {
			err = errors.New("must be whole seconds, such as 90s or 30d")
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

// checkResult is a verdict with its original JSON, for -o json.
type checkResult struct {
	raw json.RawMessage

	client.Verdict
	peeked bool
}

func register(ctx context.Context, server *apiClient, req *client.CheckRequest, answer *checkResult) error {
	v, err := server.CheckAndRegisterOnce(ctx, req)
	if err != nil {
		return err
	}
	answer.Verdict, answer.raw = *v, server.response()
	return nil
}

// verdict is NEW, SEEN or DRIFT.
func (a *checkResult) verdict() string {
	if a.PayloadHashDrift {
		return "DRIFT"
	}
	return a.Status
}

func (a *checkResult) table(w io.Writer) error {
	t := table.New(w)
	row := func(name, value string) {
		if value != "" {
			t.Row(name, value)
		}
	}
	row("verdict", a.verdict())
	if a.Process != nil {
		row("process", map[bool]string{true: "yes", false: "no"}[*a.Process])
	}
	if a.VersionOf != uuid.Nil {
		row("version of", a.VersionOf.String())
	}
	if a.SameAttempt {
		row("", "retry of an earlier attempt: same verdict")
	}
	if a.peeked {
		row("", "peek: nothing was registered")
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
		row("duplicates", fmt.Sprint(a.RetryCount))
	}
	row("reason", a.Reason)
	row("answered by", map[string]string{"hot": "Redis", "cold": "PostgreSQL"}[a.AnsweredBy])
	return t.Flush()
}

// exit implements --exit-code.
func (a *checkResult) exit(wanted bool) error {
	code := map[string]exitCode{"SEEN": exitSeen, "DRIFT": exitDrift}[a.verdict()]
	if !wanted || code == exitDone {
		return nil
	}
	return code
}
