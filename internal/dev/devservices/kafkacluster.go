package devservices

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"
)

// directPort, controllerPort and firstVia are a cluster broker's ports.
const (
	directPort = iota
	controllerPort
	firstVia
)

// clusterHeap is small: a test's cluster holds little, and three run at once.
const clusterHeap = "-Xmx384m"

// withoutELR avoids a fault of Kafka 4.3.1: its controller can keep a deleted topic among a broker's
// eligible leader replicas, and then fails whenever that broker registers after a kill.
const withoutELR = "--feature=eligible.leader.replicas.version=0"

// KafkaCluster is three brokers or so, each a controller too. Topics have three
// replicas where they are not told otherwise, and two must be in sync.
type KafkaCluster struct {
	Brokers []*Kafka
}

// Addrs are the addresses of the brokers themselves, host:port.
func (c *KafkaCluster) Addrs() (all []string) {
	for _, b := range c.Brokers {
		all = append(all, b.Addr())
	}
	return all
}

// Via is where broker n listens for those that reach it by the way of a proxy.
func (c *KafkaCluster) Via(n, way int) string { return address(c.Brokers[n].ports[firstVia+way]) }

// StartKafkaCluster starts a cluster, native in any case. advertised[n][way] is
// the host:port that broker n tells clients which come by that way: a proxy's, in
// front of Via(n, way). Every way is a listener of its own, because clients follow
// the address that the listener advertises.
func (s *Services) StartKafkaCluster(ctx context.Context, advertised [][]string, settings ...string) (*KafkaCluster, error) {
	c := &KafkaCluster{}
	var held heldPorts
	defer held.release()
	for _, ways := range advertised {
		k, err := add(s, "kafka", func(folder string) (*Kafka, error) {
			return newKafka(folder, s.opts.Root, clusterHeap, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
		})
		if err != nil {
			return nil, err
		}
		// All ports are chosen before any broker starts: each must know the others' controllers.
		if k.ports, err = held.take(firstVia + len(ways)); err != nil {
			return nil, err
		}
		c.Brokers = append(c.Brokers, k)
	}
	held.release()
	id := uuid.New()
	var g errgroup.Group
	for n, k := range c.Brokers {
		g.Go(func() (err error) {
			if k.unit, err = k.configure(ctx, id, c.properties(n, advertised[n], settings), withoutELR); err != nil {
				return err
			}
			return k.Start(ctx)
		})
	}
	return c, g.Wait()
}

func (c *KafkaCluster) properties(n int, advertised, settings []string) string {
	k := c.Brokers[n]
	var voters []string
	for i, b := range c.Brokers {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, address(b.ports[controllerPort])))
	}
	listeners := []string{"PLAINTEXT://" + k.Addr(), "CONTROLLER://" + address(k.ports[controllerPort])}
	told := []string{"PLAINTEXT://" + k.Addr()}
	protocols := []string{"PLAINTEXT:PLAINTEXT", "CONTROLLER:PLAINTEXT"}
	for way, to := range advertised {
		name := "WAY" + strconv.Itoa(way)
		listeners = append(listeners, name+"://"+address(k.ports[firstVia+way]))
		told = append(told, name+"://"+to)
		protocols = append(protocols, name+":PLAINTEXT")
	}
	replicas := strconv.Itoa(min(3, len(c.Brokers)))
	inSync := strconv.Itoa(max(1, min(3, len(c.Brokers))-1))
	return strings.Join(append([]string{
		"process.roles=broker,controller",
		"node.id=" + strconv.Itoa(n+1),
		"controller.quorum.voters=" + strings.Join(voters, ","),
		"listeners=" + strings.Join(listeners, ","),
		"advertised.listeners=" + strings.Join(told, ","),
		"listener.security.protocol.map=" + strings.Join(protocols, ","),
		"controller.listener.names=CONTROLLER",
		"inter.broker.listener.name=PLAINTEXT",
		"log.dirs=" + filepath.Join(k.folder, "log"),
		"num.network.threads=1",
		"num.io.threads=4",
		"default.replication.factor=" + replicas,
		"min.insync.replicas=" + inSync,
		"offsets.topic.replication.factor=" + replicas,
		"transaction.state.log.replication.factor=" + replicas,
		"transaction.state.log.min.isr=" + inSync,
		"offsets.topic.num.partitions=3",
		"transaction.state.log.num.partitions=3",
		"group.initial.rebalance.delay.ms=0",
		"share.coordinator.state.topic.replication.factor=1",
		"share.coordinator.state.topic.min.isr=1",
		"auto.create.topics.enable=false",
		"broker.session.timeout.ms=4000",
		"broker.heartbeat.interval.ms=1000",
		"replica.lag.time.max.ms=4000",
		"transaction.abort.timed.out.transaction.cleanup.interval.ms=1000",
		"",
	}, settings...), "\n")
}
