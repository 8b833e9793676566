package doctor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"dedupledger/topics"
)

const areaDiff = "diff"

// judgeDiffs says for how much of the longest window an original can be read. It never
// warns: few clusters keep payloads for an invoice's window.
func judgeDiffs(longest Window, r *topics.Report, router *topics.Router, bootstrap string) (fs Findings) {
	kept := RawRetentions(r, func(string) bool { return true })
	var worst struct {
		clean string
		reach time.Duration
	}
	for _, raw := range slices.Sorted(maps.Keys(kept)) {
		clean, err := router.Clean(raw)
		if _, known := kept[clean]; err != nil || !router.IsRaw(raw) || !known {
			continue
		}
		if reach := max(kept[raw], kept[clean]); worst.clean == "" || reach < worst.reach {
			worst.clean, worst.reach = clean, reach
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
	fs.add(OK, areaDiff, "", "originals can be compared for %s of the longest window, %s (%s)%s; later only while duplicates has an identical copy. The retention of %s extends it: %s",
		days(worst.reach), days(longest.Length), longest.At, caveat, worst.clean, extend)
	return fs
}
