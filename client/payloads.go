package client

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
)

const octets = "application/octet-stream"

// KeyOf extracts a message's key and hashes (POST /v1/key). header holds its record
// headers, such as AS2-From; it and query may be nil.
func (c *Client) KeyOf(ctx context.Context, query url.Values, header http.Header, message []byte) (*KeyReport, error) {
	return upload[KeyReport](ctx, c, &request{path: "/v1/key", query: query, header: header, body: message})
}

// TryFlow is KeyOf for a caller with the read role (POST /v1/flows/try). With a topic and no scope in
// query, it decodes a whole record as the filter would. Its headers are then those in query.
func (c *Client) TryFlow(ctx context.Context, query url.Values, header http.Header, message []byte) (*KeyReport, error) {
	return upload[KeyReport](ctx, c, &request{path: "/v1/flows/try", query: query, header: header, body: message})
}

// FileKeys returns the hash and keys by which to search for a file.
func (c *Client) FileKeys(ctx context.Context, file []byte) (*FileKeys, error) {
	return upload[FileKeys](ctx, c, &request{path: "/v1/file-keys", body: file})
}

// Diff shows a payload as lines, or compares two (GET /v1/diff). Each try is audited, so it
// does not retry.
func (c *Client) Diff(ctx context.Context, query url.Values) (*Diff, error) {
	return call[Diff](ctx, c, &request{method: http.MethodGet, path: "/v1/diff", query: query})
}

// Payload downloads the original payload of the record at topic/partition/offset and
// verifies its hash. Each try is audited, so it does not retry.
func (c *Client) Payload(ctx context.Context, place string) ([]byte, error) {
	payload, header, err := c.exchange(ctx, &request{
		method: http.MethodGet, path: "/v1/sightings/payload", query: url.Values{"place": {place}}, header: http.Header{"Accept": {octets}},
	})
	if err != nil {
		return nil, err
	}
	if sum := sha256.Sum256(payload); hex.EncodeToString(sum[:]) != header.Get("X-Payload-Sha256") {
		return nil, fmt.Errorf("the response from %s does not match its X-Payload-Sha256", c.server)
	}
	return payload, nil
}

// upload posts bytes that the server only reads.
func upload[T any](ctx context.Context, c *Client, r *request) (result *T, err error) {
	r.method, r.contentType = http.MethodPost, octets
	err = c.retry(ctx, func() (err error) {
		result, err = call[T](ctx, c, r)
		return err
	})
	return result, err
}
