package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	toxiproxy "github.com/Shopify/toxiproxy/v2"
	"github.com/rs/zerolog"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
	"dedupledger/ledger"
)

// leastShare is the part of one filter's rate that more filters must keep.
const leastShare = 0.8

// runSlowCommits drains a backlog of one scope with one filter and with -filters, while every
// commit waits for a distant standby. The scope lock then bounds the rate, and not the CPU.
func (s *stage) runSlowCommits(ctx context.Context) error {
	primary, link, err := s.startWithStandby(ctx)
	if err != nil {
		return err
	}
	defer link.Stop()
	fmt.Printf("%d records of one scope in %d partitions, commits of %s\n", s.o.messages, scopes, s.o.commit)
	var alone float64
	for _, c := range []crew{{1, 0}, {s.o.filters, 0}, {1, s.o.filters - 1}} {
		rate, failed := s.drainOneScope(ctx, primary, link, c)
		if failed != nil {
			return fmt.Errorf("%s: %w", c, failed)
		}
		alone = cmp.Or(alone, rate)
		fmt.Printf("%s: %.0f a second, %.2f of one filter's rate\n", c, rate, rate/alone)
		if rate < leastShare*alone {
			err = fmt.Errorf("more filters must keep %.2f of the rate", leastShare)
		}
	}
	return err
}

// crew counts the filters that run before the backlog comes, and those added once it is there.
type crew struct{ first, added int }

func (c crew) String() string { return fmt.Sprintf("%d running, %d added", c.first, c.added) }

// startWithStandby returns a primary, and the proxy through which its synchronous standby answers.
func (s *stage) startWithStandby(ctx context.Context) (*devservices.Postgres, *toxiproxy.Proxy, error) {
	primary, err := s.Services.StartReplicable(ctx, "shared_buffers=256MB")
	if err != nil {
		return nil, nil, err
	}
	at, err := rig.FreeAddress()
	if err != nil {
		return nil, nil, err
	}
	link := toxiproxy.NewProxy(toxiproxy.NewServer(toxiproxy.NewMetricsContainer(nil), zerolog.Nop()), "standby", at, primary.Addr())
	if err := link.Start(); err != nil {
		return nil, nil, fmt.Errorf("starting the standby's proxy: %w", err)
	}
	host, port, _ := net.SplitHostPort(at) // a listener has accepted it
	through := fmt.Sprintf("primary_conninfo=host=%s port=%s user=postgres application_name=far sslmode=disable", host, port)
	if _, err = s.Services.StartStandby(ctx, primary, "far", "shared_buffers=64MB", through); err == nil {
		err = errors.Join(primary.SetSynchronous(ctx, "far"), primary.AwaitSynchronous(ctx, 1))
	}
	if err != nil {
		link.Stop()
	}
	return primary, link, err
}

// drainOneScope returns the records per second from the first record sent to the last committed.
// It gives up after three times what the commits of full chunks would take.
func (s *stage) drainOneScope(ctx context.Context, primary *devservices.Postgres, link *toxiproxy.Proxy, c crew) (rate float64, err error) {
	name := fmt.Sprintf("%s-%d-%d", s.id, c.first, c.added)
	raw := "raw-ingest." + name
	o := s.plainHub(name, name, scopes, raw)
	o.Postgres = primary
	h, err := s.Install(ctx, o)
	if err != nil {
		return 0, err
	}
	defer h.Remove(ctx)
	if err := startFilters(h, c.first); err != nil {
		return 0, err
	}
	if err := awaitSharing(ctx, h.Started()); err != nil {
		return 0, err
	}

	delay := fmt.Sprintf(`{"name": "far", "type": "latency", "stream": "upstream", "attributes": {"latency": %d}}`, s.o.commit.Milliseconds())
	if _, err := link.Toxics.AddToxicJson(strings.NewReader(delay)); err != nil {
		return 0, fmt.Errorf("delaying the standby: %w", err)
	}
	defer link.Toxics.ResetToxics(ctx)
	flows := slices.Repeat(s.flows[:1], scopes)
	for i := range flows {
		flows[i].Partition = int32(i)
	}
	began, limit := time.Now(), 3*s.o.commit*time.Duration(s.o.messages/ledger.MaxKafkaChunk)
	if err := s.fillUp(ctx, &traffic.Sink{Client: s.Kafka, Topic: raw, Flows: flows}); err != nil {
		return 0, err
	}
	if err := startFilters(h, c.added); err != nil {
		return 0, err
	}
	var done int64
	err = rig.Poll(ctx, 200*time.Millisecond, func() (bool, error) {
		done = s.Committed(ctx, h.ID.Group())
		return done >= s.o.messages || time.Since(began) > limit, nil
	})
	took := time.Since(began)
	rate = float64(done) / took.Seconds()
	say("%d records in %s", done, took.Round(100*time.Millisecond))
	if err != nil || done < s.o.messages {
		return rate, err
	}
	return rate, checkAccounts(ctx, h, s.o.messages)
}

// startFilters adds n filters to those that run.
func startFilters(h *rig.Hub, n int) error {
	for range n {
		address, err := rig.FreeAddress()
		if err != nil {
			return err
		}
		if err := h.Start("run", "DEDUP_PROCESSOR_SLOT="+strconv.Itoa(len(h.Started())), "DEDUP_HTTP_LISTEN="+address); err != nil {
			return err
		}
	}
	return nil
}

// awaitSharing returns once each filter has a share of the partitions and all of them run.
func awaitSharing(ctx context.Context, running []*rig.Process) error {
	return rig.Poll(ctx, 200*time.Millisecond, func() (bool, error) {
		total := 0
		for _, p := range running {
			code, body, _ := p.Get(ctx, "/readyz") // asked again
			owned := strings.Count(body, `"raw-ingest.`)
			if code != http.StatusOK || owned == 0 {
				return false, p.Ended()
			}
			total += owned
		}
		return total == scopes, nil
	})
}
