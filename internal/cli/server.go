package cli

import (
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"dedupledger/client"
)

const standardServer = "http://127.0.0.1:8080"

// client builds an API client from the flags and the environment.
func (p *program) client(c *cobra.Command) (*client.Client, error) {
	server := p.orVariable(p.server, "DEDUP_SERVER")
	if server == "" {
		server = standardServer
	}
	api, err := client.New(server, client.Options{
		TokenFile: p.orVariable(p.tokenFile, "DEDUP_TOKEN_FILE"), UserAgent: "dedup/" + p.version, Transport: hintTransport{},
	})
	if err != nil {
		return nil, usage(c, err)
	}
	return api, nil
}

// orVariable returns flag, or the environment variable if flag is empty.
func (p *program) orVariable(flag, name string) string {
	if flag != "" {
		return flag
	}
	value, _ := p.lookup(name)
	return value
}

// hintTransport adds to connection errors how to select another server.
type hintTransport struct{}

func (hintTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		return nil, fmt.Errorf("%w; start `dedup run`, or check --server or DEDUP_SERVER", err)
	}
	return response, nil
}
