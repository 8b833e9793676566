//go:build long

package kubernetes

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.yaml.in/yaml/v3"

	"dedupledger/internal/dev/devservices"
)

func TestChartOnAnAPIServer(t *testing.T) {
	c := startCluster(t)
	for name, test := range map[string]func(*testing.T, *release){
		"plain": applyPlainManifests, "everything": installEverything, "run": installAndRun,
	} {
		t.Run(name, func(t *testing.T) {
			c.namespace(t, name)
			test(t, &release{c, name})
		})
	}
}

func applyPlainManifests(t *testing.T, r *release) {
	for _, file := range files(t, ".") {
		for text := range strings.SplitSeq(file, "\n---\n") {
			var h header
			require.NoError(t, yaml.Unmarshal([]byte(text), &h))
			r.apply(t, collection(h.APIVersion, r.namespace, h.Kind)+"/"+h.Metadata.Name, text)
		}
	}
	r.admits(t, "StatefulSet", "dedup")
	r.admits(t, "Deployment", "dedup-serve")
}

// installEverything runs no job. The Prometheus Operator's two kinds get definitions without a schema.
func installEverything(t *testing.T, r *release) {
	for _, kind := range []string{"ServiceMonitor", "PrometheusRule"} {
		plural := strings.ToLower(kind) + "s"
		r.apply(t, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"+plural+".monitoring.coreos.com", fmt.Sprintf(`{
			apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[2]s.monitoring.coreos.com},
			spec: {group: monitoring.coreos.com, scope: Namespaced, names: {kind: %[1]s, plural: %[2]s}, versions: [{name: v1, served: true, storage: true,
				schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`, kind, plural))
		until(t, kind+" is served", func() bool {
			found, _ := r.try(t.Context(), "GET", "/apis/monitoring.coreos.com/v1", "")
			return strings.Contains(string(found), kind)
		})
	}
	checksums := func() (all []string) {
		for _, w := range r.live(t).workloads {
			all = append(all, w.Spec.Template.Metadata.Annotations["checksum/config"])
		}
		return all
	}
	upgrade := func(args ...string) {
		hooks := r.upgrade(t, func(*pod) {}, append(args, everything, "--values=testdata/scheduling.yaml")...)
		require.Equal(t, []string{"dedup-migrate", "dedup-activate", "dedup-topics", "dedup-indexes"}, hooks)
	}
	upgrade()
	first := checksums()
	upgrade("--set=filter.replicas=3")
	require.Equal(t, first, checksums(), "scaling restarts no pod")
	upgrade("--set=config.log.level=debug,image.tag=next")
	second := checksums()
	require.Len(t, second, 2)
	require.NotContains(t, second, first[0], "a new configuration restarts every pod")

	for _, value := range []string{"filter.replica=3", "config.log.levels=info"} {
		out, err := r.helm(t, r.namespace, "upgrade", "dedup", chart, "--reuse-values", "--set="+value).CombinedOutput()
		require.Error(t, err)
		require.Regexp(t, `'(replica|levels)' not allowed`, string(out))
	}
	require.Equal(t, second, checksums())

	output(t, r.helm(t, r.namespace, "uninstall", "dedup"))
	require.Equal(t, &manifests{workloads: []workload{}, jobs: []job{}, cronJobs: []cronJob{}}, r.live(t))
}

const realValues = `
topics: [raw-ingest.ID.as2]
postgresOwnerURL: %q
config:
  kafka: {brokers: [%q], group: ID}
  redis: {addrs: [%q], prefix: "ID:"}
  postgres: {url: %q}
  http: {call_timeout: 1m}
  topics:
    raw: '^raw-ingest\.(ID\..+)$'
    duplicates: duplicates.ID
    dead_letter: dead-letter.ID
    operator: operator.ID
    create: {partitions: 1, replication: 1}
  archive: {dir: %q, allow_ephemeral: true}
archive: {enabled: true}
secrets:
  postgresPassword: {name: logins, key: app}
  postgresOwnerPassword: {name: logins, key: owner}
  tokens: {name: logins}
`

const token = "a-token-for-one-test-of-the-chart-0123456789"

func splitPassword(t *testing.T, text string) (without, password string) {
	t.Helper()
	u, err := url.Parse(text)
	require.NoError(t, err)
	password, _ = u.User.Password()
	u.User = url.User(u.User.Username())
	return u.String(), cmp.Or(password, "none") // a native server asks for none
}

// installAndRun runs every container with its rendered configuration, on real services.
func installAndRun(t *testing.T, r *release) {
	services, err := devservices.Start(t.Context(), devservices.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	id := "chart" + strings.ToLower(rand.Text()[:8])
	db, err := services.CreateDatabase(t.Context(), id)
	require.NoError(t, err)
	raw, clean := "raw-ingest."+id+".as2", "clean."+id+".as2"
	kafka, err := kgo.NewClient(kgo.SeedBrokers(services.KafkaBrokers...), kgo.ConsumeTopics(clean), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	require.NoError(t, err)
	t.Cleanup(func() {
		defer kafka.Close()
		ctx := context.WithoutCancel(t.Context())
		_, err := kadm.NewClient(kafka).DeleteTopics(ctx, "intake."+raw, raw, clean, "duplicates."+id, "dead-letter."+id, "operator."+id)
		require.NoError(t, err)
		require.NoError(t, db.Drop(ctx))
	})
	app, appPassword := splitPassword(t, db.AppURL)
	owner, ownerPassword := splitPassword(t, db.OwnerURL)
	tokens := fmt.Sprintf(`tokens: [{name: load, sha256: "%x", tenants: [acme], roles: [register]}]`, sha256.Sum256([]byte(token)))
	r.apply(t, collection("v1", r.namespace, "Secret")+"/logins",
		fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: logins}, stringData: {app: %q, owner: %q, tokens.yaml: %q}}", appPassword, ownerPassword, tokens))
	values := "--values=" + write(t, fmt.Sprintf(strings.ReplaceAll(realValues, "ID", id), owner, services.KafkaBrokers[0], services.RedisAddr, app, t.TempDir()))
	upgrade := func(args ...string) { r.upgrade(t, func(p *pod) { r.runJob(t, p) }, append(args, values)...) }

	upgrade("--set=api.shutdownDelaySeconds=0")
	r.runJob(t, r.live(t).pod("dedup-months"))
	r.runJob(t, r.live(t).pod("dedup-archive"))
	filter := r.startServer(t, "dedup")
	sent := &kgo.Record{Topic: "intake." + raw, Key: []byte("acme:as2"), Value: []byte("hello"), Headers: []kgo.RecordHeader{{Key: "dedup-key", Value: []byte("1")}}}
	require.NoError(t, kafka.ProduceSync(t.Context(), sent).FirstErr())
	require.Equal(t, sent.Value, kafka.PollRecords(t.Context(), 1).Records()[0].Value)
	require.NoError(t, filter.Stop(t.Context()))
	require.Zero(t, filter.ExitCode())

	require.NotEmpty(t, r.rollingRestart(t), "negative control: without the delay, requests fail")
	upgrade()
	require.Empty(t, r.rollingRestart(t))
}
