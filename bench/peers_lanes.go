package main

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/rig"
)

const (
	filterLane  = "filter"
	floorLane   = "floor"
	releaseLane = "release" // the newest one, which runs like a build of -also
)

// lane is one of the compared programs.
type lane struct {
	name, title string
	peer        bool // it is not a build of dedup
	prepare     func(t *trial, ctx context.Context) (*job, error)
}

func allLanes() []lane {
	return []lane{
		{filterLane, "dedup-ledger", false, (*trial).filterJob},
		{"streams-same", "Kafka Streams, same job", true, (*trial).sameJob},
		{"streams-tuned", "Kafka Streams, plain", true, (*trial).tunedStreamsJob},
		{"streams", "Kafka Streams, untuned", true, (*trial).plainStreamsJob},
		{"bento", "Bento, tuned", true, (*trial).bentoJob},
		{floorLane, "The floor", true, (*trial).floorJob},
	}
}

// runs reports whether the lane takes part in a workload. The floor knows only header keys on one topic.
func (l lane) runs(w workload) bool {
	if l.name == floorLane && (w.extract || w.kills > 0 || w.topics > 1) {
		return false
	}
	return !w.alone || !l.peer
}

// buildLane is the nth build that the command line adds.
func buildLane(b rig.Binary, n int) lane {
	return lane{name: "build" + strconv.Itoa(n+1), title: b.Name, prepare: func(t *trial, ctx context.Context) (*job, error) {
		return t.buildJob(ctx, b.Path)
	}}
}

// job is a lane's command, with empty state and outputs.
type job struct {
	program, group string
	args, env      []string
	clean          []string            // topics
	eachClean      func(*kgo.Record)   // sees their records before check; may be nil
	check          func(defects) error // further verification; may be nil
	remove         func(context.Context)
}

func (t *trial) filterJob(ctx context.Context) (*job, error) { return t.buildJob(ctx, t.Dedup) }

// buildJob is the job of a build of dedup, which also migrates its own database.
func (t *trial) buildJob(ctx context.Context, path string) (*job, error) {
	pattern := strings.Join(t.load.topicNames(t.id), "|")
	raw := t.load.topicNames(t.raw) // `topics ensure` starts a topic of JSON only if it is named
	o := t.plainHub(t.name(), pattern, int(t.load.partitions()), raw...)
	o.Dedup = path
	h, err := t.Install(ctx, o)
	if err != nil {
		return nil, err
	}
	env, stop, err := t.load.configure(h)
	if err != nil {
		h.Remove(ctx)
		return nil, err
	}

	return &job{
		program: path, args: []string{"run", "-c", h.Program.Config},
		env:   slices.Concat(h.Program.Env, env, []string{"DEDUP_REDIS_ADDRS=" + t.cache}),
		group: h.ID.Group(), clean: t.load.topicNames(h.ID.Clean(t.id)),
		check: func(d defects) error {
			if err := d.err(); err != nil { // also after kills
				return err
			}
			return checkVerdicts(ctx, h, t.load.records, t.resends())
		},
		remove: func(ctx context.Context) {
			stop()
			h.Remove(ctx)
		},
	}, nil
}

// from lists the raw topics for a peer.
func (t *trial) from() string { return strings.Join(t.load.topicNames(t.raw), ",") }

// peerJob names a peer's group and creates its output topic.
func (t *trial) peerJob(ctx context.Context, program string) (*job, error) {
	j := &job{program: program, group: "bench-" + t.name(), clean: []string{"clean." + t.name()}}
	j.remove = func(ctx context.Context) { t.DropTopics(ctx, j.clean...) }
	return j, t.makeTopic(ctx, j.clean[0])
}

func (t *trial) bentoJob(ctx context.Context) (*job, error) {
	j, err := t.peerJob(ctx, filepath.Join(t.built, "bento"))
	if err != nil {
		return nil, err
	}
	key := `metadata("dedup-key")`
	if t.load.extract {
		key = `content().slice(0, 160).string().split("'").index(1).split("+").(unb -> unb.index(2) + "/" + unb.index(3) + "/" + unb.index(5))`
	}
	j.args = []string{"-c", "bench/peers/bento/dedupe.yaml"}
	j.env = []string{
		"PEER_BROKERS=" + strings.Join(t.Services.KafkaBrokers, ","), "PEER_REDIS=" + t.cache,
		"PEER_FROM=" + t.from(), "PEER_TO=" + j.clean[0], "PEER_GROUP=" + j.group, "PEER_KEY=" + key,
	}
	return j, nil
}
