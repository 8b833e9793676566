package try

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// maxFlows bounds the flows that a warning names.
const maxFlows = 5

// transition predicts the window after an activation, in which the filter also looks up the
// keys of the current rules (internal/keys/decode/choose.go).
type transition struct {
	held     int64           // records that an old key holds although the new rules would not
	flows    map[string]bool // of those
	unproven bool            // a content key is replaced
}

// add reports whether the record would stay SEEN if its original came before the activation.
// A content key holds only what the new key holds too.
func (t *transition) add(scope string, from, to *verdict) (held bool) {
	if from.key == to.key || from.key == "" {
		return false
	}
	if strings.HasPrefix(from.key, msgkey.Content+":") {
		t.unproven = true
		return false
	}
	if from.live() != ledger.Seen || to.live() == ledger.Seen || to.pastWindow > 0 {
		return false
	}
	if t.flows == nil {
		t.flows = map[string]bool{}
	}
	if t.held++; len(t.flows) < maxFlows {
		t.flows[scope] = true
	}
	return true
}

func (t *transition) warnings() (all []string) {
	if t.held > 0 {
		all = append(all, fmt.Sprintf("%d of the changed verdicts would stay SEEN while a key from before the activation is live with the same payload; "+
			"if the current key is wrong, run dedup config activate --wrong-keys %s", t.held, strings.Join(slices.Sorted(maps.Keys(t.flows)), " --wrong-keys ")))
	}
	if t.unproven {
		all = append(all, "a content key is replaced: a resend of a record from before the activation can pass, unless its bytes are identical and its new key comes from its value")
	}
	return all
}
