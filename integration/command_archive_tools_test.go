//go:build tools

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConsoleSearchesTheArchive(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true})
	b.migrate(t)
	b.asOwner(t, `select dedup_month('2019-03-15');
		insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		values (dedup_digest('acme:rest', 'hdr:77001'), '2019-03-15Z', '2019-03-15Z', '2019-03-16Z', 3, 'acme:rest', 'hdr:77001', sha256('order 77001'), 'raw', 'rest')`)
	env := b.archiveSettings(t)
	require.Regexp(t, "2019-03 +archived +1", b.command(t, env, "archive", "run"))
	api := b.serve(t, append(env, "DEDUP_HTTP_SEARCH_TIMEOUT=1m")...)
	browse(t, "archive.test.js", map[string]string{"server": api.url})
}
