package cli

import (
	"github.com/spf13/cobra"

	"dedupledger/internal/ask"
)

const standardServer = "http://127.0.0.1:8080"

// client asks the server that --server or DEDUP_SERVER names, with the token in the
// file that --token-file or DEDUP_TOKEN_FILE does.
func (p *program) client(c *cobra.Command) (*ask.Client, error) {
	server := p.orVariable(p.server, "DEDUP_SERVER")
	if server == "" {
		server = standardServer
	}
	client, err := ask.New(server, p.orVariable(p.tokenFile, "DEDUP_TOKEN_FILE"), "dedup/"+p.version)
	if err != nil {
		return nil, usage(c, err)
	}
	return client, nil
}

// orVariable is what a flag says, or else the environment.
func (p *program) orVariable(flag, name string) string {
	if flag != "" {
		return flag
	}
	value, _ := p.lookup(name)
	return value
}
