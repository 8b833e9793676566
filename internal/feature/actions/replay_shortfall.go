package actions

import (
	"fmt"

	"dedupledger/client"
)

// Shortfall says why a finished replay or dry run has sent less than it was asked for, or returns "".
// The console shows it too, so it names no flag.
func Shortfall(v *client.Replay) string {
	switch {
	case v.State != client.ReplayDone && v.State != client.ReplayDryRun:
		return ""
	case v.Counts.LeftOut > 0:
		return leftOutText(v.Counts.LeftOut)
	case v.Counts.Unjudged > 0:
		return fmt.Sprintf("%d records could not be judged and were not sent", v.Counts.Unjudged)
	case v.Counts.Outdated > 0:
		return fmt.Sprintf(`%d records were not sent, because each would undo a later version: replay that version or a range with both, or set the option "again"`, v.Counts.Outdated)
	case v.Counts.Rejected > 0:
		return fmt.Sprintf("%d rejected records were not sent; those that still wait are in review, with the reason drift.rejected", v.Counts.Rejected)
	case PartlyExpired(v):
		return "retention has deleted part of the range, so those records were not sent"
	case v.Counts != client.ReplayCounts{}:
		return ""
	case v.Partner+v.Type != "":
		return "no record in the range matches the selection; spell the partner and the type as dedup topics tail prints them"
	case v.Tenant+v.Flow+v.Key == "":
		return "the range has only the copies of earlier replays, or the records of erased tenants"
	case v.Key == "":
		return "no record in the range matches the tenant and the flow"
	}
	return "no record in the range matches the tenant, the flow and the key; spell a key as the search shows it"
}

// ShownState is the state for people, to whom "done" would say that all was sent.
func ShownState(v *client.Replay) string {
	if v.State == client.ReplayDone && Shortfall(v) != "" {
		return "incomplete"
	}
	return v.State
}
