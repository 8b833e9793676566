package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/topics/msgkey"
)

const standardServer = "http://127.0.0.1:8080"

// callTimeout outlasts the server's http.call_timeout.
const callTimeout = 2 * time.Minute

// apiClient sends one request at a time, and each only once.
type apiClient struct {
	*client.Client
	transport *transport
}

// response is the JSON that the last call decoded. Output is made from it, so that it keeps
// the fields that a newer server adds.
func (a *apiClient) response() json.RawMessage { return a.transport.body.Bytes() }

// client builds an API client from the flags and the environment.
func (p *program) client(c *cobra.Command) (*apiClient, error) {
	server := p.orVariable(p.server, "DEDUP_SERVER")
	if server == "" {
		server = standardServer
	}
	t := &transport{}
	api, err := client.New(server, client.Options{
		TokenFile: p.orVariable(p.tokenFile, "DEDUP_TOKEN_FILE"), UserAgent: "dedup/" + p.version,
		Transport: t, Tries: 1, Timeout: callTimeout,
	})
	if err != nil {
		return nil, usage(c, err)
	}
	return &apiClient{api, t}, nil
}

// orVariable returns flag, or the environment variable if flag is empty.
func (p *program) orVariable(flag, name string) string {
	if flag != "" {
		return flag
	}
	value, _ := p.lookup(name)
	return value
}

// transport keeps the last response body, and adds advice to connection errors.
type transport struct{ body *bytes.Buffer }

func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		return nil, fmt.Errorf("%w; start `dedup run`, or check --server or DEDUP_SERVER", err)
	}
	t.body = new(bytes.Buffer)
	response.Body = struct {
		io.Reader
		io.Closer
	}{io.TeeReader(response.Body, t.body), response.Body}
	return response, nil
}

// keyArgument lets a query name a Kafka key in another encoding, which the client would refuse.
func keyArgument(text string) string {
	if key, code := msgkey.Explicit([]byte(text)); code == "" && !utf8.ValidString(text) {
		return key
	}
	return text
}
