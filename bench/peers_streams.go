package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// The main classes in bench/peers/streams.
const (
	plainStreams   = "FirstOnly"
	sameJobStreams = "SameJob"
)

// plainJVM clears the options for test brokers, which would slow Kafka Streams down.
const plainJVM = "JDK_JAVA_OPTIONS="

func streamsTuning() []string {
	return []string{"producer.batch.size=262144", "producer.linger.ms=5", "consumer.max.poll.records=5000"}
}

// streamsArgs are those of java for a main class that takes these topics.
func (s *stage) streamsArgs(built, class, group string, topics ...string) []string {
	classes := filepath.Join(built, "streams")
	jvm := []string{"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Djava.io.tmpdir=" + s.Dir, "-cp", classes + ":" + classes + "/*", class}
	settings := []string{
		"bootstrap.servers=" + strings.Join(s.Services.KafkaBrokers, ","), "application.id=" + group, "state.dir=" + filepath.Join(s.Dir, group),
		"processing.guarantee=exactly_once_v2", "num.stream.threads=" + strconv.Itoa(runtime.NumCPU()),
	}
	return slices.Concat(jvm, topics, settings)
}

// streamsJob runs a main class, and creates its outputs: clean, and the further ones.
func (t *trial) streamsJob(ctx context.Context, class string, further ...string) (*job, error) {
	j, err := t.peerJob(ctx, "java")
	if err != nil {
		return nil, err
	}
	outputs := slices.Concat(j.clean, further)
	j.args = t.streamsArgs(t.built, class, j.group, append([]string{t.from()}, outputs...)...)
	j.env = []string{plainJVM}
	j.remove = func(ctx context.Context) {
		t.DropTopics(ctx, append(outputs, j.group+"-keys-changelog")...)
		_ = os.RemoveAll(filepath.Join(t.Dir, j.group)) // the whole directory is removed at the end
	}

	for _, topic := range further {
		if err := t.makeTopic(ctx, topic); err != nil {
			j.remove(ctx)
			return nil, err
		}
	}
	return j, nil
}

func (t *trial) plainStreamsJob(ctx context.Context) (*job, error) {
	return t.streamsJob(ctx, plainStreams)
}

func (t *trial) tunedStreamsJob(ctx context.Context) (*job, error) {
	j, err := t.plainStreamsJob(ctx)
	if err != nil {
		return nil, err
	}
	j.args = append(j.args, streamsTuning()...)
	return j, nil
}

// sameJob is Kafka Streams with a hash, a window, headers and a duplicates topic.
func (t *trial) sameJob(ctx context.Context) (*job, error) {
	duplicates := "duplicates." + t.name()
	deadLetter := "dead-letter." + t.name()
	j, err := t.streamsJob(ctx, sameJobStreams, duplicates, deadLetter)
	if err != nil {
		return nil, err
	}
	j.args = append(j.args, streamsTuning()...)
	if t.load.kills > 0 { // the table shows what a peer loses
		return j, nil
	}

	outputs := newSameJobOutputs(t.sums)
	j.eachClean = outputs.addClean
	j.check = func(d defects) error {
		return errors.Join(
			d.err(),
			t.readAll(ctx, duplicates, outputs.addDuplicate),
			t.readAll(ctx, deadLetter, outputs.addDeadLetter),
			outputs.err(t.resends()),
		)
	}
	return j, nil
}

// sameJobOutputs checks that Kafka Streams has done the whole job. It takes clean first.
type sameJobOutputs struct {
	sums   []uint32
	firsts []firstCopy // by message number
	seen   int64
	wrong  int
}

type firstCopy struct{ id, origin string }

func newSameJobOutputs(sums []uint32) *sameJobOutputs {
	return &sameJobOutputs{sums: sums, firsts: make([]firstCopy, len(sums))}
}

func headerOf(r *kgo.Record, name string) string {
	value, _ := topics.Last(r.Headers, name)
	return string(value)
}

func (o *sameJobOutputs) addClean(r *kgo.Record) {
	n, intact := messageOf(r, o.sums)
	first := firstCopy{id: headerOf(r, "dedup-id"), origin: headerOf(r, "dedup-origin")}
	if !intact || headerOf(r, "dedup-status") != "NEW" || first.id == "" || first.origin == "" {
		o.wrong++
		return
	}
	o.firsts[n] = first
}

func (o *sameJobOutputs) addDuplicate(r *kgo.Record) {
	n, intact := messageOf(r, o.sums)
	first := firstCopy{id: headerOf(r, "dedup-first-id"), origin: headerOf(r, "dedup-first-origin")}
	if !intact || headerOf(r, "dedup-status") != "SEEN" || first != o.firsts[n] || headerOf(r, "dedup-origin") == first.origin {
		o.wrong++
		return
	}
	o.seen++
}

// addDeadLetter counts a defect, because every record of a workload has a key.
func (o *sameJobOutputs) addDeadLetter(*kgo.Record) { o.wrong++ }

func (o *sameJobOutputs) err(resends int64) error {
	if o.wrong > 0 || o.seen != resends {
		return fmt.Errorf("wrong output: %d of %d resends are SEEN, and %d records have a wrong topic, value or header", o.seen, resends, o.wrong)
	}
	return nil
}
