package consumer

import (
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestAnOrderThatWasOnlyObservedIsNotHeldInSilence(t *testing.T) {
	t.Parallel()
	order := func(id string, control int) string {
		return string(ordersAndChanges(id, original, 10, envelope{control: control}))
	}

	h := newTypesHub(t, "all")
	h.flows = "- {match: 'acme:*', mode: observe}"
	h.declare()
	for _, id := range []string{"A", "B", "C"} {
		h.expect("clean", order(id, 1))
		if id == "C" {
			h.expect("clean", order(id, 1), "copy")
		}
		h.expect("clean", string(ordersAndChanges(id, amendment, 20, envelope{control: 2})), "change-"+id)
	}

	h.flows = "- {match: 'acme:sftp', mode: observe}"
	h.declare()
	h.expect("held", order("C", 1), "m1") // AS2 has delivered it
	h.expect("review", order("B", 3), "m2")
	h.expect("review", order("A", 1), "m3")
	item := h.last["dedup-origin"]
	h.expect("held", order("A", 1), "m4")

	h.command("release", item, "--reason", "the order is missing", "--server", h.filter.URL)
	require.Equal(t, order("A", 1), string(h.next(1)[0].Value))
	h.expect("held", order("A", 1), "m5")
}
