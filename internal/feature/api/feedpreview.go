package api

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"dedupledger/client"
	"dedupledger/internal/base/visible"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/feed"
	"dedupledger/ledger"
)

// How much of a file a preview shows.
const (
	previewFiles = 3 // of a mail or an archive
	previewLines = 8
	previewWidth = 300 // characters
)

type previewOutput struct {
	Cache string `header:"Cache-Control"`
	Body  client.FilePreview
}

func (s *server) previewRoute() {
	handle(s, &huma.Operation{
		OperationID: "previewFile", Method: http.MethodGet, Path: "/v1/feeds/preview", Middlewares: s.readsRecords(s.work.requests),
		Summary:     "Show the first lines of a file, or of a mail's attachments",
		Description: "Each request is recorded as an audit event of kind payload.",
	}, auth.RolePayload, s.previewFile, http.StatusNotFound, http.StatusGone, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) previewFile(ctx context.Context, in *payloadInput) (*previewOutput, error) {
	payload, _, problem := s.readPayload(ctx, in.Place, ledger.Key{})
	if problem != nil {
		return nil, problem
	}

	files := s.cfg.Flows.Set.Reader(payload.Scope).Inspect(payload.Value, nil).Files
	preview := client.FilePreview{Files: []client.FirstLines{}, More: len(files) > previewFiles}
	for _, file := range files[:min(len(files), previewFiles)] {
		preview.Files = append(preview.Files, firstLinesOf(file))
	}
	return &previewOutput{Cache: "no-store", Body: preview}, nil
}

func firstLinesOf(file []byte) client.FirstLines {
	format, beginning := feed.Beginning(file)
	first := client.FirstLines{Format: format, Beginning: readable([]byte(beginning)), Lines: []string{}}
	if format == client.FormatPDF || format == client.FormatBinary {
		return first
	}

	for line := range bytes.Lines(decodedStart(file)) {
		if first.More = len(first.Lines) == previewLines; first.More {
			break
		}
		first.Lines = append(first.Lines, readable(bytes.TrimRight(line, "\r\n")))
	}
	return first
}

// decodedStart returns the start of a text, without a byte order mark. UTF-16 becomes UTF-8.
func decodedStart(file []byte) []byte {
	const enough = 64 << 10

	start, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), file[:min(len(file), enough)]) // a cut end is left out
	return start
}

// readable returns the start of a line, without characters that could hide or reorder others.
func readable(line []byte) string {
	if !utf8.Valid(line) {
		line, _ = charmap.Windows1252.NewDecoder().Bytes(line) // every byte is valid
	}
	text := string(line)
	if runes := []rune(text); len(runes) > previewWidth {
		text = string(runes[:previewWidth]) + "…"
	}
	return visible.Text(text)
}

// coverageOf says which files share a feed with the one at a place. It tells nothing of their content, so it
// needs no role payload. The formats stay unknown if Kafka cannot give the file.
func (s *server) coverageOf(ctx context.Context, place string, file *review.Subject) *client.Coverage {
	covers := &client.Coverage{Names: []string{}}
	name, _, _ := strings.Cut(file.Name, "/")
	if isMessageID := strings.HasSuffix(file.Envelope, "/"+name); name != "" && !isMessageID {
		covers.Names = []string{visible.Text(feed.Pattern([]byte(review.Decoded(name))))}
	}
	if file.Contents == "" {
		return covers
	}

	defer records.EndTurn(ctx)
	payload, problem := s.payloadAt(ctx, place, ledger.Key{})
	if problem != nil {
		return covers
	}

	opened := s.cfg.Flows.Set.Reader(payload.Scope).Inspect(payload.Value, nil)
	if slices.Contains(opened.Wrappers, container.MIME) {
		covers.Names = patternsOf(feed.AttachmentNames(&opened))
	}
	covers.FormatOnly = len(opened.Files) > 0
	for _, inner := range opened.Files {
		format, beginning := feed.Beginning(inner)
		covers.FormatOnly = covers.FormatOnly && beginning == ""
		if !slices.Contains(covers.Formats, format) {
			covers.Formats = append(covers.Formats, format)
		}
	}
	return covers
}

func patternsOf(names [][]byte) []string {
	patterns := make([]string, len(names))
	for i, name := range names {
		patterns[i] = readable([]byte(feed.Pattern(name)))
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}
