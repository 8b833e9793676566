package processor

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/topics/consumergroup"
)

// removeSurplus removes the static members that the slot's previous process left behind
// because it had more sessions. Their partitions would wait for the session timeout.
func (s *session) removeSurplus(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	g, err := consumergroup.Describe(ctx, s.kafka.adm, s.cfg.Group)
	for _, m := range surplus(g.Members, s.proc.transactionalID(0), s.cfg.Sessions) {
		if failed := s.kafka.removeMember(ctx, s.cfg.Group, m); failed != nil {
			err = errors.Join(err, failed)
		} else {
			s.log.Info("removed a session of the slot's previous process from the group", "instance", *m.InstanceID)
		}
	}
	if err != nil {
		s.log.Debug("removing the previous process's sessions failed", "error", err)
	}
}

// surplus returns the members with the slot of the instance ID first, and a session number
// that this process does not use.
func surplus(members []kadm.DescribedGroupMember, first string, sessions int) (all []kmsg.LeaveGroupRequestMember) {
	slot := strings.TrimSuffix(first, "0")
	for i := range members {
		m := &members[i]
		if m.InstanceID == nil {
			continue
		}
		number, ours := strings.CutPrefix(*m.InstanceID, slot)
		if n, err := strconv.Atoi(number); ours && err == nil && n >= sessions {
			all = append(all, kmsg.LeaveGroupRequestMember{MemberID: m.MemberID, InstanceID: m.InstanceID, Reason: new("fewer sessions")})
		}
	}
	return all
}
