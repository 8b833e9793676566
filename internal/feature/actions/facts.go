package actions

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// withFacts completes an output of an older release, by reading its value under today's rules.
func (s *Service) withFacts(out *kgo.Record, rawTopic string) *kgo.Record {
	if topics.ReadFacts(out) == (topics.FileFacts{}) {
		reg := s.cfg.Decoder(rawTopic)(asProduced(out), ledger.Origin{})
		facts := topics.FactsOf(&reg)
		facts.AddTo(out)
	}
	return out
}

// asProduced returns an output without the filter's headers, whose dedup-key must not count as the sender's.
func asProduced(out *kgo.Record) *kgo.Record {
	raw := *out
	raw.Headers = topics.InputHeaders(out)
	scope, _ := topics.Last(out.Headers, topics.HeaderScope)
	setHeader(&raw, topics.HeaderScope, string(scope))
	return &raw
}

// hasFacts reports whether a record has the selected partner and type. known is false if that
// cannot be told, as in a flow without the preset.
func (s *selection) hasFacts(reg *ledger.Registration) (has, known bool) {
	if s.partner == "" && s.kind == "" {
		return true, true
	}

	var key string
	if len(reg.Keys) > 0 {
		key = reg.Keys[0].Key
	}
	facts := topics.FactsOf(reg)
	described := facts.Format != "" || facts.Wrappers != "" || docalias.IsFile(key)

	sender := review.Sender(key)
	partners := []string{sender, cmp.Or(facts.Partner, sender, reg.Document.Sender)}
	named := partners[1] != ""
	if sender == "" && docalias.TransportSender(reg.Document.Envelope) == "" { // as in the review queue
		_, flow, _ := strings.Cut(reg.TenantFlow, ":")
		partners = append(partners, review.FlowPartner+flow)
	}
	if s.partner != "" && !slices.Contains(partners, s.partner) {
		return false, described || named
	}
	if s.kind != "" && !strings.EqualFold(s.kind, facts.Type) {
		return false, described
	}
	return true, true
}
