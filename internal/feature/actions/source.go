package actions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/client"
	"dedupledger/internal/core/acl"
)

// checkSource refuses a redrive that would harm the other consumers of a topic whose records
// do not name their scope. meant says that the operator accepts that they get the record again.
func (s *Service) checkSource(ctx context.Context, topic string, meant bool) error {
	if s.cfg.Router.NamesScope(topic) {
		return nil
	}
	switch compacted, err := s.compacted(ctx, topic); {
	case compacted:
		return refuse(client.CodeActionConflict, "%s is compacted, so a redriven record would overwrite a newer value or tombstone of its key; "+
			"have the producer send the current value again, then dismiss the dead letter", topic)
	case !meant:
		return refuse(client.CodeActionConflict, "a redrive appends to %s, so its other consumers would get the record twice; "+
			"if they can take that, use dedup redrive --write-to-source (API: writeToSource)", topic)
	default:
		return err
	}
}

func (s *Service) compacted(ctx context.Context, topic string) (bool, error) {
	if _, err := s.layout(ctx, topic, acl.DescribeConfigs); err != nil {
		return false, err
	}
	configs, err := s.settings(ctx, topic)
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(configs, func(c kadm.Config) bool { return c.Key == "cleanup.policy" })
	if i < 0 {
		return false, refuse(client.CodeActionUnavailable, "Kafka does not say whether %s is compacted", topic)
	}
	return strings.Contains(configs[i].MaybeValue(), "compact"), nil
}

func (s *Service) settings(ctx context.Context, topic string) ([]kadm.Config, error) {
	configs, err := s.adm.DescribeTopicConfigs(ctx, topic)
	config, missing := configs.On(topic, nil)
	if err := errors.Join(err, missing, config.Err); err != nil {
		return nil, fmt.Errorf("reading the settings of %s: %w", topic, err)
	}
	return config.Configs, nil
}
