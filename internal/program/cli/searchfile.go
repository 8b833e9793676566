package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/keysearch"
	"dedupledger/internal/keys/split"
)

// byFile returns a query for each hash and key of a file. The server knows the declared types even
// where there is no configuration, but only this process lists all parts of a large batch.
func (f *searchFlags) byFile(c *cobra.Command, p *program) ([]url.Values, error) {
	value, err := p.read(f.file)
	if err != nil {
		return nil, err
	}
	found := keysearch.File(p.readersOf(value), value, split.MaxParts)
	remote, err := p.serversKeys(c, value)
	if err != nil {
		return nil, err
	}
	if remote.Parts > max(found.Parts, len(remote.PartHashes)) {
		return nil, fmt.Errorf("the server lists only %d of the file's %d parts; name the hub's configuration with -c",
			len(remote.PartHashes), remote.Parts)
	}

	keysearch.Merge(&found, remote)
	if found.Parts > 0 {
		p.progress("searching for the file and its %d parts", found.Parts)
	}
	queries := []url.Values{{"payloadSha256": {found.SHA256}}}
	for _, hash := range found.PartHashes {
		queries = append(queries, url.Values{"payloadSha256": {hash}})
	}
	for _, key := range slices.Concat(found.Keys, found.PartKeys) {
		queries = append(queries, url.Values{"key": {key}})
	}
	return queries, nil
}

// serversKeys returns none if the file is too large for the server, or the server too old.
func (p *program) serversKeys(c *cobra.Command, value []byte) (*client.FileKeys, error) {
	server, err := p.client(c)
	if err != nil {
		return nil, err
	}

	keys, err := server.FileKeys(c.Context(), value)
	refused, is := errors.AsType[*client.Error](err)
	if is && (refused.Status == http.StatusRequestEntityTooLarge || refused.Status == http.StatusNotFound) {
		p.note("The server did not read the file (HTTP %d), so declared types apply only with -c.", refused.Status)
		return &client.FileKeys{}, nil
	}
	return keys, err
}
