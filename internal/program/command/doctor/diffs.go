package doctor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"dedupledger/topics"
)

const areaDiff = "diff"

// judgeDiffs says for how much of the longest window an original can be read. It warns only
// of a hub's topics: those with a fixed scope are mostly streams, which have no bank accounts.
func judgeDiffs(longest Window, r *topics.Report, router *topics.Router, bootstrap string) (fs Findings) {
	kept := RawRetentions(r, func(string) bool { return true })
	var worst struct {
		clean string
		reach time.Duration
		hub   bool
	}
	for _, raw := range slices.Sorted(maps.Keys(kept)) {
		clean, err := router.Clean(raw)
		if _, known := kept[clean]; err != nil || !router.IsRaw(raw) || !known {
			continue
		}
		reach := max(kept[raw], kept[clean])
		_, fixed := router.FixedScope(raw)
		if hub := !fixed && reach < longest.Length; worst.clean == "" || hub && !worst.hub || hub == worst.hub && reach < worst.reach {
			worst.clean, worst.reach, worst.hub = clean, reach, hub
		}
	}
	if worst.clean == "" {
		return nil // the topics' own findings say why
	}
	caveat := lossCaveat(r.Settings[worst.clean])
	if worst.reach >= longest.Length {
		fs.add(OK, areaDiff, "", "originals can be compared for the whole of the longest window, %s (%s)%s", days(longest.Length), longest.At, caveat)
		return fs
	}
	extend := fmt.Sprintf("kafka-configs.sh --bootstrap-server %s --alter --entity-type topics --entity-name %s --add-config retention.ms=%d",
		bootstrap, worst.clean, longest.Length.Milliseconds())
	if worst.hub {
		fs.add(Warn, areaDiff, extend, "originals can be compared for %s of the longest window, %s (%s)%s: a later correction has no list of changes, "+
			"and its bank account is not checked. Keeping %s for the window takes about %.1f times its disk space",
			days(worst.reach), days(longest.Length), longest.At, caveat, worst.clean, float64(longest.Length)/float64(max(kept[worst.clean], time.Second)))
		return fs
	}
	fs.add(OK, areaDiff, "", "originals can be compared for %s of the longest window, %s (%s)%s; later only while duplicates has an identical copy. The retention of %s extends it: %s",
		days(worst.reach), days(longest.Length), longest.At, caveat, worst.clean, extend)
	return fs
}
