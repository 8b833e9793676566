package topics

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/core/acl"
)

// createTopic creates t, or validates it in a dry run, with the settings that the
// cluster accepts. t.settings then holds the values that the broker reports.
func (r *Report) createTopic(ctx context.Context, adm *kadm.Client, t *topicState) error {
	wanted := t.settings
	applied, err := t.request(ctx, adm, wanted, r.DryRun)
	if refusedByPolicy(err) {
		if err = negotiate(ctx, adm, t, err); err == nil {
			applied, err = t.request(ctx, adm, t.settings, r.DryRun)
		}
	}
	denied := errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.ClusterAuthorizationFailed)
	switch {
	case denied && r.DryRun: // a dry run needs no Create ACL
	case denied:
		missing := acl.List{{Resource: acl.Topic, Name: acl.Named(t.name), Operation: acl.Create}}
		return fmt.Errorf("creating topic %q: %w: %w", t.name, &acl.MissingError{Principal: r.principal, Rights: missing}, err)
	case err != nil:
		return fmt.Errorf("creating topic %q: %w", t.name, err)
	}
	r.Created = append(r.Created, NewTopic{Name: t.name, Partitions: t.partitions, Replication: t.replication, Settings: maps.Clone(t.settings)})
	for _, key := range settingOrder {
		if t.settings[key] != wanted[key] {
			t.refused = append(t.refused, key)
		}
	}
	for key, config := range applied {
		t.settings[key] = config.MaybeValue()
	}
	r.notePolicy(t, wanted)
	return nil
}

// notePolicy reports the refused settings whose value is now not the wanted one.
func (r *Report) notePolicy(t *topicState, wanted map[string]string) {
	var changes []string
	for _, key := range t.refused {
		if value, known := t.settings[key]; !known {
			changes = append(changes, fmt.Sprintf("%s=%s (the cluster's default applies)", key, wanted[key]))
		} else if value != wanted[key] {
			changes = append(changes, fmt.Sprintf("%s=%s (it is %s)", key, wanted[key], value))
		}
	}
	if len(changes) == 0 {
		return
	}
	repair := "none, unless dedup topics check reports a mismatch"
	if slices.Contains(t.refused, cfgRetention) {
		repair = "set " + t.role.retentionSetting() + " to a value that the cluster allows"
	}
	r.Notes = append(r.Notes, Mismatch{Topic: t.name, Text: "the cluster refuses " + strings.Join(changes, ", "), Repair: repair})
	if limit, ok := t.recordLimit(); ok && slices.Contains(t.refused, cfgMaxBytes) && (r.RecordLimit == 0 || limit < r.RecordLimit) {
		r.RecordLimit = limit
	}
}

// recordLimit returns the largest max_record_bytes, a multiple of 1 KiB, that fits t.
func (t *topicState) recordLimit() (int64, bool) {
	size, _ := t.number(cfgMaxBytes)
	limit := (size - Overhead) >> 10 << 10
	return limit, limit > 0
}

// request sends CreateTopics and returns the topic's effective settings.
func (t *topicState) request(ctx context.Context, adm *kadm.Client, settings map[string]string, validateOnly bool) (map[string]kadm.Config, error) {
	configs := make(map[string]*string, len(settings))
	for k, v := range settings {
		configs[k] = &v
	}
	send := adm.CreateTopics
	if validateOnly {
		send = adm.ValidateCreateTopics
	}
	all, err := send(ctx, t.partitions, int16(t.replication), configs, t.name) //nolint:gosec // came from an int16
	if err != nil {
		return nil, err
	}
	resp, ok := all[t.name]
	switch {
	case !ok:
		return nil, errors.New("the broker's response omits the topic")
	case resp.Err != nil && resp.ErrMessage != "":
		return nil, fmt.Errorf("%w: %s", resp.Err, resp.ErrMessage)
	}
	return resp.Configs, resp.Err
}
