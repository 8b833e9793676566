package main

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// act runs a command and returns whether it succeeded, and what it sent to clean.
func (r *run) act(ctx context.Context, args ...string) (succeeded bool, sent []*output, err error) {
	said, err := r.command(ctx, args...)
	if err == nil {
		err = r.observe(ctx)
	}
	sent, r.sent = r.sent, nil
	return said.succeeded, sent, err
}

// again is the variant of a release that takes a raw address and --again.
const again = "again"

// release releases the message's latest held copy that has an address of the chosen kind.
func (r *run) release(ctx context.Context, s step) error {
	if err := r.settle(ctx); err != nil {
		return err
	}
	places, err := r.openItems(ctx)
	if err != nil {
		return err
	}
	role, flags := s.variant, []string(nil)
	if role == again {
		role, flags = raw, []string{"--again"}
	}
	if t := r.kafka.topics[role]; t != nil {
		clear(places)
		for _, x := range r.model.where((*record).held) {
			for _, at := range []address{x.at, x.out.at} {
				if at.topic == t.id {
					places[x] = fmt.Sprintf("%s/%d/%d", t.name, at.number, at.offset)
				}
			}
		}
	}
	held := r.model.last(func(x *record) bool { return x.message == s.message && x.held() && places[x] != "" })
	if held == nil {
		return nil
	}
	succeeded, sent, err := r.act(ctx, append([]string{"release", places[held]}, flags...)...)
	if err != nil {
		return err
	}
	return r.model.release(held, s.variant == again, succeeded, sent)
}

// reopen reopens the key that the message's latest output names.
func (r *run) reopen(ctx context.Context, s step) error {
	if err := r.settle(ctx); err != nil {
		return err
	}
	latest := r.model.last(func(x *record) bool { return x.message == s.message && (x.held() || x.is(statusNew)) })
	if latest == nil {
		return nil
	}
	said, err := r.command(ctx, "reopen", s.message.scope(), latest.out.key)
	if err != nil || !said.succeeded {
		return err
	}
	r.model.reopen(latest.out)
	return r.protect(ctx, said)
}

// protect lets a filter write the receipt of a decision whose command warned that it has
// none (docs/operator/runbook.md, "Decisions"). After that, no restore may undo it.
func (r *run) protect(ctx context.Context, said reply) error {
	if !strings.Contains(said.text, "no receipt") {
		return nil
	}
	r.model.counts["warned: decision without a receipt"]++
	r.doubtful = true
	return r.settle(ctx)
}

// redrive redrives a tenant's dead letters. If the rules still reject them, it changes the rules and tries again.
func (r *run) redrive(ctx context.Context, s step) error {
	if err := r.settle(ctx); err != nil {
		return err
	}
	succeeded := true
	for _, code := range r.model.deadLetterCodes(s.variant) {
		said, err := r.command(ctx, "redrive", "--reason-code", code, "--tenant", s.variant)
		if err != nil {
			return err
		}
		succeeded = succeeded && said.succeeded
	}

	var appended []*record
	err := r.kafka.read(ctx, func(role string, rec *kgo.Record) error {
		appended = append(appended, &record{tag: tagOf(rec), at: r.kafka.addressOf(role, rec)})
		return nil
	}, r.kafka.raws()...)
	if err != nil {
		return err
	}
	if err := r.model.redrive(s.variant, succeeded, appended); err != nil {
		return err
	}
	if !succeeded && r.model.rules == 0 {
		if err := r.activate(ctx, step{variant: "rules"}); err != nil {
			return err
		}
		return r.redrive(ctx, s)
	}
	return r.settle(ctx)
}

// replay replays the whole raw topic. "again" repeats the last complete replay, which sends nothing.
func (r *run) replay(ctx context.Context, s step) error {
	if err := r.settle(ctx); err != nil {
		return err
	}
	t, id := r.kafka.topics[raw], fmt.Sprint("replay-", r.commands)
	if r.model.last(func(x *record) bool { return x.at.topic == t.id }) == nil {
		return nil // an empty range is bad usage
	}
	repeats := s.variant == again && r.replayed != ""
	if repeats {
		id = r.replayed
	}
	succeeded, sent, err := r.act(ctx, "replay", "--topic", t.name, "--since", "2020-01-01", "--id", id)
	switch {
	case err != nil:
		return err
	case repeats && len(sent) > 0:
		return violated("replayed twice", "%s sent %s again", id, sent[0].of)
	case repeats:
		return nil
	case succeeded:
		r.replayed = id
	}
	return r.model.replay(t.id, succeeded, sent)
}

// activate switches to the other rules, or keeps them. Both move the ledger to the latest key version.
func (r *run) activate(ctx context.Context, s step) error {
	if s.variant == "rules" {
		if err := r.stop(ctx); err != nil {
			return err
		}
		r.model.rules = 1 - r.model.rules
		if err := r.configure(); err != nil {
			return err
		}
	}
	said, err := r.mustSucceed(ctx, []string{"config", "activate"}, r.accepted()...)
	if err != nil {
		return err
	}
	if r.model.version1 && r.filter != nil {
		_, rest, _ := strings.Cut(said.text, "fingerprint ")
		fingerprint, _, _ := strings.Cut(rest, ",")
		err := until(ctx, func() (bool, error) {
			return bytes.Contains(r.get(ctx, "/metrics"), []byte(`dedup_config_info{fingerprint="`+fingerprint)), nil
		})
		if err != nil {
			return fmt.Errorf("waiting for the filter to use fingerprint %s: %w", fingerprint, err)
		}
	}
	r.model.version1 = false
	return r.protect(ctx, said)
}
