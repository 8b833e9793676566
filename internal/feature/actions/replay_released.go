package actions

import (
	"context"
	"encoding/hex"
	"slices"

	"github.com/google/uuid"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// releases are the sent releases of a raw topic's name by raw address, in the order of their requests.
type releases map[state.Address][]*state.Resend

func releasesIn(snap *state.Snapshot) releases {
	all := releases{}
	for i := range snap.Resends {
		r := &snap.Resends[i].Resend
		all[r.Raw] = append(all[r.Raw], r)
	}
	return all
}

// of returns the releases of a record. Without a topic ID, the payload and tenant must tell
// it from a record of an earlier topic.
func (all releases) of(at topics.RecordAddress, reg *ledger.Registration) []*state.Resend {
	return slices.DeleteFunc(slices.Clone(all[state.Address(at)]), func(r *state.Resend) bool {
		if r.SHA256 != hex.EncodeToString(reg.PayloadSHA256[:]) {
			return true
		}
		if r.RawTopicID != uuid.Nil {
			return r.RawTopicID != uuid.UUID(reg.Origin.Topic)
		}
		return reg.TenantFlow != ledger.UnreadableScope && ledger.Tenant(r.Scope) != ledger.Tenant(reg.TenantFlow)
	})
}

// releaseDecision returns what a released record's headers said, or nil if its window is unknown.
func (j *judge) releaseDecision(ctx context.Context, reg *ledger.Registration, r *state.Resend) (d *topics.Decision, err error) {
	v := state.Verdict{TenantFlow: reg.TenantFlow, Key: r.CleanKey(), FirstSeenAt: r.FirstSeenAt, ExpiresAt: r.ExpiresAt, VersionOf: r.VersionOf}
	if v.FirstSeenAt.IsZero() {
		v.FirstSeenAt, v.ExpiresAt, err = j.cfg.Store.ReleaseWindow(ctx, j.replay.TopicID, r)
	}
	if err != nil || v.FirstSeenAt.IsZero() {
		return nil, err
	}
	return decision(reg, &v), nil
}
