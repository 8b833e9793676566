//go:build tools

package integration

import "testing"

func TestAClerkSeesChannelsAndNames(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	at := h.feed(t, namedCopies()...)
	h.awaitSQL(t, `select max(w_offset) = 5 from dedup_position`)
	browse(t, "names.test.js", map[string]string{"server": h.f.url, "forged": at[2].String(), "cut": at[3].String()})
}
