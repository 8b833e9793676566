package devservices

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// Kafka is a one-node Kafka broker of our own (KRaft, broker and controller in
// one process).
type Kafka struct {
	Server
	version string

	java, classes string // of a native one: the program and its class path
	jvmOptions    []string
}

// KafkaOptions of one broker.
type KafkaOptions struct {
	// Advertised is the host:port the broker tells its clients; "" is its own.
	// A proxy in front of the broker names itself here, since clients follow
	// the advertised address.
	Advertised string

	// Restricted gives the broker an authorizer and a third port, RESTRICTED; it is
	// native then, whatever the others are.
	Restricted bool

	secure *KafkaSecurity // a third port, SASL_SSL; see StartSecureKafka

	// neverRestarted raises broker.session.timeout.ms, so that the controller does not fence the
	// broker when the machine stalls. Other brokers keep Kafka's default, because a killed one
	// cannot register again until its old session has expired.
	neverRestarted bool
}

const kafkaHeap = "-Xmx1g"

// sessionMillis is the value of broker.session.timeout.ms.
func (o KafkaOptions) sessionMillis() string {
	if o.neverRestarted {
		return "180000"
	}
	return "9000"
}

// newKafka is a native broker that has neither settings nor data yet.
func newKafka(folder, root string, jvmOptions ...string) (*Kafka, error) {
	libs, err := kafkaLibs(root)
	if err != nil {
		return nil, err
	}
	k := &Kafka{
		name: "kafka", folder: folder, dispose: syscall.SIGKILL,
		version: jarVersion(libs), classes: filepath.Join(libs, "*"), jvmOptions: jvmOptions,
	}
	if k.java, err = exec.LookPath("java"); err != nil {
		return nil, absent("java is not on PATH")
	}
	k.ready = k.answers
	return k, nil
}

func (k *Kafka) answers(ctx context.Context) error {
	_, err := kafkaVersion(ctx, k.Addr())
	return err
}

func (k *Kafka) run(args ...string) command {
	return k.program(k.java, slices.Concat(k.jvmOptions, []string{"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", k.classes}, args)...)
}

// configure writes the broker's properties, formats its log folder before the first start, and
// returns what starts it.
func (k *Kafka) configure(ctx context.Context, cluster uuid.UUID, properties string, formatting ...string) (unit, error) {
	file := filepath.Join(k.folder, "server.properties")
	if err := os.WriteFile(file, []byte(properties), 0o600); err != nil {
		return nil, fmt.Errorf("configuring Kafka: %w", err)
	}
	if k.unit == nil {
		// One argument, not two: an id may begin with "-", and the tool would take
		// it for an option. One start in 64 failed so.
		id := "--cluster-id=" + base64.RawURLEncoding.EncodeToString(cluster[:])
		// It runs once and briefly: the optimising compiler would cost more than it gives.
		args := []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "kafka.tools.StorageTool", "format", id, "-c", file}
		if err := runToEnd(ctx, k.run(append(args, formatting...)...)); err != nil {
			return nil, fmt.Errorf("formatting Kafka's log folder: %w", err)
		}
	}
	return k.run("kafka.Kafka", file), nil
}

func startKafka(ctx context.Context, folder, root string, o KafkaOptions) (*Kafka, error) {
	k, err := newKafka(folder, root, kafkaHeap)
	if err != nil {
		return nil, err
	}
	if o.secure != nil && o.secure.Plugin != "" {
		javac := exec.CommandContext(ctx, "javac", "-proc:none", "-cp", k.classes, "-d", folder, o.secure.Plugin)
		if out, err := javac.CombinedOutput(); err != nil {
			return nil, fmt.Errorf("compiling %s: %w\n%s", o.secure.Plugin, err, out)
		}
		k.classes += string(os.PathListSeparator) + folder
	}
	k.arrange = func(ports []int) (unit, error) {
		text, err := kafkaProperties(folder, ports, o)
		if err != nil {
			return command{}, err
		}
		return k.configure(ctx, uuid.New(), text, o.secure.formatting()...)
	}
	switch {
	case o.secure != nil:
		return k, k.launch(ctx, securePort+1)
	case o.Restricted:
		return k, k.launch(ctx, restrictedPort+1)
	}
	return k, k.launch(ctx, 2)
}

// runToEnd runs a command that ends by itself.
func runToEnd(ctx context.Context, c command) error {
	p, err := spawn(c)
	if err != nil {
		return err
	}
	select {
	case <-p.done:
	case <-ctx.Done():
		return errors.Join(context.Cause(ctx), p.kill())
	}
	if p.err != nil {
		return fmt.Errorf("%s: %w\nend of its log:\n%s", filepath.Base(c.path), p.err, tail(c.log))
	}
	return nil
}

func kafkaProperties(folder string, ports []int, o KafkaOptions) (string, error) {
	o.Advertised = cmp.Or(o.Advertised, address(ports[0]))
	text := strings.NewReplacer(
		"{addr}", address(ports[0]), "{controller}", address(ports[1]),
		"{advertised}", o.Advertised, "{logs}", filepath.Join(folder, "log"),
		"{session}", o.sessionMillis(),
	).Replace(`process.roles=broker,controller
node.id=1
controller.quorum.voters=1@{controller}
listeners=PLAINTEXT://{addr},CONTROLLER://{controller}
advertised.listeners=PLAINTEXT://{advertised}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs={logs}
broker.session.timeout.ms={session}
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
offsets.topic.num.partitions=4
transaction.state.log.num.partitions=4
controller.quorum.append.linger.ms=1
group.initial.rebalance.delay.ms=0
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
auto.create.topics.enable=false
`)
	switch {
	case o.Restricted:
		return text + restrictedProperties(ports, o.Advertised), nil
	case o.secure == nil:
		return text, nil
	}
	more, err := o.secure.properties(folder, ports, o.Advertised)
	return text + more, err
}

// kafkaVersion asks the broker. Kafka tells no version, so the answer is a
// guess from the requests it knows; that it answers, and knows itself as a
// broker of the cluster, is what readiness needs. Only the given addresses are
// asked: the advertised one may be a proxy that is not there yet.
func kafkaVersion(ctx context.Context, at string) (string, error) {
	c, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(at, ",")...), kgo.RequestRetries(0))
	if err != nil {
		return "", fmt.Errorf("reading Kafka's address: %w", err)
	}
	defer c.Close()
	seed := c.SeedBrokers()[0]
	metadata := kmsg.NewPtrMetadataRequest()
	metadata.Topics = []kmsg.MetadataRequestTopic{}
	answer, err := seed.Request(ctx, metadata)
	if err != nil {
		return "", fmt.Errorf("asking Kafka at %s for its brokers: %w", at, err)
	}
	if m, ok := answer.(*kmsg.MetadataResponse); !ok || len(m.Brokers) == 0 {
		return "", fmt.Errorf("kafka at %s has no broker yet", at)
	}
	versions := kmsg.NewPtrApiVersionsRequest()
	versions.ClientSoftwareName, versions.ClientSoftwareVersion = "dedup-ledger", "dev"
	answer, err = seed.Request(ctx, versions)
	if err != nil {
		return "", fmt.Errorf("asking Kafka at %s for its version: %w", at, err)
	}
	v, ok := answer.(*kmsg.ApiVersionsResponse)
	if !ok {
		return "", fmt.Errorf("kafka at %s does not tell what it knows", at)
	}
	return kversion.FromApiVersionsResponse(v).VersionGuess(), nil
}

// installFolder is the folder that install.sh fills.
func installFolder(root string) string {
	return cmp.Or(os.Getenv(EnvFolder), filepath.Join(root, ".services"))
}

// kafkaLibs is the folder of the broker's jars.
func kafkaLibs(root string) (string, error) {
	folder := installFolder(root)
	if version := os.Getenv(EnvKafkaVersion); version != "" {
		libs := filepath.Join(folder, "kafka-"+version, "libs")
		if jarVersion(libs) != version {
			return "", absent("no jars of Kafka " + version + " (" + EnvKafkaVersion + ") in " + libs)
		}
		return libs, nil
	}
	libs := filepath.Join(folder, "kafka", "libs")
	if jarVersion(libs) == "" {
		return "", absent("no Kafka jars in .services/kafka/libs or $" + EnvFolder + "/kafka/libs")
	}
	return libs, nil
}

// jarVersion is the version in the name of Kafka's server jar.
func jarVersion(libs string) string {
	jars, err := filepath.Glob(filepath.Join(libs, "kafka_2.13-*.jar"))
	if err != nil || len(jars) == 0 {
		return ""
	}
	return strings.TrimSuffix(strings.TrimPrefix(filepath.Base(jars[0]), "kafka_2.13-"), ".jar")
}

// Folder is where a native broker has the log of a partition.
func (k *Kafka) Folder(topic string, partition int32) string {
	return filepath.Join(k.folder, "log", fmt.Sprintf("%s-%d", topic, partition))
}
