//go:build tools || long

package integration

import (
	"fmt"
	"testing"
)

// addOldMonth gives three tenants the key hdr:MONTH.
func (b *bundle) addOldMonth(t *testing.T, month string) {
	t.Helper()
	b.asOwner(t, fmt.Sprintf(`select dedup_month('%[1]s-15');
		insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select dedup_digest(scope, 'hdr:%[1]s'), '%[1]s-15Z', '%[1]s-15Z', '%[1]s-16Z', 3, scope, 'hdr:%[1]s', sha256('%[1]s'), 'raw', 'rest'
		from unnest('{acme:rest,beta:rest,gone:rest}'::text[]) scope`, month))
}
