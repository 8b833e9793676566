package cli

import (
	"slices"

	"dedupledger/client"
)

// shownUnfinished limits the warnings to the newest replays.
const shownUnfinished = 3

// warnOfUnfinished tells an operator who meant to resume a replay that this one starts afresh.
// earlier lists the replays from before its start.
func (r *replayCommand) warnOfUnfinished(id string, earlier []client.Replay) {
	resumes := slices.ContainsFunc(earlier, func(v client.Replay) bool { return v.ID == id })
	if resumes {
		return
	}

	unfinished := slices.DeleteFunc(earlier, func(v client.Replay) bool {
		return v.Topic != r.q.Selection.Topic || v.State == client.ReplayDone
	})
	for _, v := range unfinished[:min(len(unfinished), shownUnfinished)] {
		r.p.note("warning: replay %[1]s of this topic is unfinished (%[2]s, %[3]d of %[4]d records read). This is a new replay, "+
			"which can send the same records again. To resume that one instead, run dedup replay --id %[1]s --reason WHY",
			v.ID, v.State, v.Done, v.Total)
	}
}
