package topics

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// formerCleanRetention is what clean topics got by default before they followed their windows.
const formerCleanRetention = 7 * 24 * time.Hour

// cleanRetention returns the retention.ms that a clean topic needs for all its raw topics, or 0.
func (p *Plan) cleanRetention(t *topicState) (millis int64) {
	if t.role != roleClean || p.CleanRetentionOf == nil {
		return 0
	}
	for _, raw := range t.raw {
		millis = max(millis, p.CleanRetentionOf(raw).Milliseconds())
	}
	return millis
}

// retainClean gives the new clean topics their retention.
func (p *Plan) retainClean(outputs []*topicState) {
	for _, t := range outputs {
		if millis := p.cleanRetention(t); !t.present && millis > 0 {
			t.settings[cfgRetention] = strconv.FormatInt(millis, 10)
		}
	}
}

// raiseClean raises the clean topics that still have the former default, or notes them if the plan or
// the cluster does not allow that. Any other retention is their owner's choice.
func (r *Report) raiseClean(ctx context.Context, adm *kadm.Client, p *Plan, states []*topicState) error {
	for _, t := range states {
		have, _ := t.number(cfgRetention)
		want := p.cleanRetention(t)
		if !t.present || have != formerCleanRetention.Milliseconds() || have >= want {
			continue
		}

		value := strconv.FormatInt(want, 10)
		short := Mismatch{Topic: t.name, Repair: "dedup topics ensure", Text: fmt.Sprintf(
			"%s %d < %d: deliveries expire before their keys, so a restore could not recover them", cfgRetention, have, want)}
		if !p.RaiseClean || p.CheckOnly {
			r.Notes = append(r.Notes, short)
			continue
		}

		switch err := setRetention(ctx, adm, t.name, value, p.DryRun); {
		case errors.Is(err, kerr.TopicAuthorizationFailed), refusedByPolicy(err):
			short.Text += "; the cluster refused to raise it, which needs AlterConfigs"
			short.Repair = (&comparison{plan: p}).set(t, cfgRetention, value)
			r.Notes = append(r.Notes, short)
			r.Unraised = append(r.Unraised, t.name)
		case err != nil:
			return fmt.Errorf("raising the retention of %s: %w", t.name, err)
		default:
			t.settings[cfgRetention] = value
			r.noteRaised(t.name, value)
		}
	}
	return nil
}

func setRetention(ctx context.Context, adm *kadm.Client, topic, millis string, dryRun bool) error {
	if dryRun {
		return nil
	}
	altered, err := adm.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: cfgRetention, Value: &millis}}, topic)
	if err != nil {
		return err
	}
	_, err = altered.On(topic, func(answer *kadm.AlterConfigsResponse) error { return answer.Err })
	return err
}

func (r *Report) noteRaised(topic, millis string) {
	for i := range r.Present {
		if r.Present[i].Name == topic {
			r.Present[i].Settings = map[string]string{cfgRetention: millis}
		}
	}
}
