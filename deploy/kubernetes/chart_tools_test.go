//go:build tools

package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
)

const threeAddresses = "--set=config.kafka.brokers={kafka:9092},config.redis.addrs={redis:6379},config.postgres.url=postgres://me@db/dedup"

func template(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	return helm(t, append([]string{"template", "dedup", chart, "--kube-version=1.34.0"}, args...)...)
}

func render(t *testing.T, args ...string) *manifests {
	t.Helper()
	return decodeText(t, output(t, template(t, args...)))
}

func TestManifestsAreCurrent(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	output(t, exec.CommandContext(t.Context(), filepath.Join(chart, "manifests.sh"), folder))
	require.Equal(t, files(t, folder), files(t, "."), "run make chart")
}

func TestChartLints(t *testing.T) {
	t.Parallel()
	for _, values := range []string{threeAddresses, everything} {
		output(t, helm(t, "lint", "--strict", "--kube-version=1.34.0", chart, values))
	}
}

func TestChartVariants(t *testing.T) {
	t.Parallel()
	const policy = "--set=networkPolicy.enabled=true,"
	for name, args := range map[string][]string{
		"three addresses": {threeAddresses},
		"everything":      {everything},
		"plain":           {everything, "--set=plain=true"},
		"filter alone":    {threeAddresses, policy + "api.enabled=false,monitoring.serviceMonitor=true", "--set-json=topics=[]"},
		"Amazon S3":       {threeAddresses, policy + "archive.enabled=true,archive.verify=false,config.archive.s3.bucket=audit"},
		"MSK":             {threeAddresses, policy + "config.kafka.sasl.mechanism=AWS_MSK_IAM,config.kafka.tls.enabled=true"},
		"RDS":             {threeAddresses, policy + "config.postgres.aws_iam=true,secrets.postgresCA.name=rds"},
		"activation":      {threeAddresses, policy + "jobs.activate=true"},
		"longer stops":    {threeAddresses, "--set=filter.shutdownGraceSeconds=90,api.shutdownDelaySeconds=60,api.resources.limits.memory=200Mi"},
	} {
		require.Empty(t, render(t, args...).faults(t), name)
	}
}

func TestSecretsReachTheirPods(t *testing.T) {
	t.Parallel()
	m := render(t, everything)
	for name, want := range map[string]string{
		"dedup": "app reader", "dedup-serve": "app reader", "dedup-topics": "app reader",
		"dedup-migrate": "owner", "dedup-months": "owner", "dedup-archive": "owner writer", "dedup-admin": "owner writer",
	} {
		p := m.pod(name)
		cfg, err := p.load(t)
		require.NoError(t, err)
		password, _ := cfg.Postgres.Password.Reveal()
		key, _ := cfg.Archive.S3.SecretKey.Reveal()
		require.Equal(t, want, strings.NewReplacer("/password", "", "/secret-key", "").Replace(strings.TrimSpace(password+" "+key)), name)
		require.Contains(t, cfg.Postgres.URL.Reveal(), "sslmode=verify-full&sslrootcert=")
		require.Equal(t, !p.isOwner() || name == "dedup-admin", cfg.Kafka.TLS.Enabled && cfg.Kafka.TLS.KeyFile != "" && cfg.Redis.TLS.Enabled, name)
		require.Equal(t, name == "dedup-serve", cfg.HTTP.TokensFile != "", name)
	}
	var steps []string
	for _, c := range m.pod("dedup-archive").containers() {
		steps = append(steps, strings.Join(c.Args, " "))
	}
	require.Equal(t, []string{"archive run", "archive verify --skip-frozen"}, steps)
}

func TestNewPodsDoNotWaitForIndexes(t *testing.T) {
	t.Parallel()
	m := render(t, threeAddresses)
	require.Equal(t, []string{"migrate", "up", "--skip-indexes"}, m.pod("dedup-migrate").main().Args)
	require.Equal(t, []string{"migrate", "up"}, m.pod("dedup-indexes").main().Args)

	hook := renderLeniently(t, threeAddresses)["Job/dedup-indexes"].Metadata.Annotations["helm.sh/hook"]
	require.Equal(t, "post-install,post-upgrade", hook)
}

func TestPasswordsStayOutOfConfigMaps(t *testing.T) {
	t.Parallel()
	for _, value := range []string{"config.postgres.url=postgres://me:hunter2@db/d", "postgresOwnerURL=postgres://db/d?password=hunter2", "config.redis.password=hunter2"} {
		text := output(t, template(t, threeAddresses, "--set="+value))
		require.NotContains(t, text, "hunter2")
		require.Empty(t, decodeText(t, text).faults(t))
	}
}

// The program refuses most of these URLs, but only after Helm has stored them.
func TestUnescapedPasswordsStayOutOfConfigMaps(t *testing.T) {
	t.Parallel()
	for _, value := range []string{
		"config.postgres.url=postgres://me:31337/ss@db/d",
		"config.postgres.search_url=postgres://me:/31337@db/d",
		`config.archive.postgres_url=postgres://me:31337"` + strings.Repeat(" word", 30) + "@db/d",
		"postgresOwnerURL=host=db password = 31337",
		"postgresOwnerURL=me:31337@db/d",
	} {
		require.NotContains(t, output(t, template(t, threeAddresses, "--set=networkPolicy.enabled=true,"+value)), "31337", value)
	}
	require.NotContains(t, output(t, template(t, everything)), "kind: Secret")
}

// An erasure also deletes from Redis and writes a receipt to Kafka.
func TestAdminJobHasWhatAnErasureNeeds(t *testing.T) {
	t.Parallel()
	p := render(t, everything).pod("dedup-admin")
	cfg, err := p.load(t)
	require.NoError(t, err)
	require.Contains(t, cfg.Postgres.URL.Reveal(), "dedup_owner@")
	password, _ := cfg.Redis.Password.Reveal()
	require.Equal(t, "redis/password", password)
	require.Equal(t, []string{"kafka:9093"}, cfg.Kafka.Brokers)
	require.Equal(t, "dedup-owner", p.Spec.ServiceAccountName)
	require.Equal(t, "Never", p.Spec.RestartPolicy)
}

func TestLabelsAndAnnotationsAreStrings(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"pods.labels", "pods.annotations", "pods.nodeSelector", "monitoring.labels", "ingress.annotations"} {
		text := output(t, template(t, everything, "--set-json="+path+`={"flag":true,"number":20000000}`))
		require.Contains(t, text, `flag: "true"`, path)
		require.Contains(t, text, `number: "20000000"`, path)
		require.NotContains(t, text, "flag: true", path)
	}
}

func TestChartRefusesDurationsWithoutUnit(t *testing.T) {
	t.Parallel()
	values := []string{"config.redis.ttl_cap=45"}
	for _, k := range config.Keys() {
		if d, err := setting.Duration(k.Default.Text); err == nil && d > 0 && k.Path != "processor.shutdown_grace" {
			values = append(values, "config."+k.Path+"=45")
		}
	}
	out, err := template(t, threeAddresses, "--set="+strings.Join(values, ",")).CombinedOutput()
	require.Error(t, err)
	for _, value := range values {
		require.Contains(t, string(out), value)
	}
	output(t, template(t, threeAddresses, "--set=config.redis.ttl_cap=0,config.months.keep=20,config.kafka.session_timeout=45s,config.redis.addrs={[::1]:6379}"))
}

// The package holds the rules and the dashboard, which are links in the chart's folder.
func TestPackagedChartHasRulesAndDashboard(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	output(t, helm(t, "package", chart, "--version=1.0.0", "--destination="+folder))
	text := output(t, helm(t, "template", "dedup", filepath.Join(folder, "dedup-ledger-1.0.0.tgz"), "--kube-version=1.34.0", everything))
	for d, found := yaml.NewDecoder(strings.NewReader(text)), 0; found < 2; {
		var o struct {
			Kind string
			Spec any
			Data map[string]string
		}
		require.NoError(t, d.Decode(&o))
		if dashboard := o.Data["dedup-ledger.json"]; dashboard != "" {
			want, err := os.ReadFile("../grafana/dashboard.json")
			require.NoError(t, err)
			require.JSONEq(t, string(want), dashboard)
			found++
		}
		if o.Kind == "PrometheusRule" {
			want, err := os.ReadFile("../prometheus/dedup-ledger.rules.yml")
			require.NoError(t, err)
			got, err := yaml.Marshal(o.Spec)
			require.NoError(t, err)
			require.YAMLEq(t, string(want), string(got))
			found++
		}
	}
}

func TestChartRefuses(t *testing.T) {
	t.Parallel()
	for value, says := range map[string]string{
		"filter.replica=3":                                     "replica",
		"api.replicas=two":                                     "/api/replicas",
		"config.kafka.sasl.mechanisms=PLAIN":                   "mechanisms",
		"config.redis.addrs=redis:6379":                        "/config/redis/addrs",
		"config.postgres.url=":                                 "set config.kafka.brokers",
		"config.processor.shutdown_grace=60s":                  "use filter.shutdownGraceSeconds",
		"ingress.enabled=true,ingress.host=a":                  "secrets.tokens",
		"ingress.host=https://a":                               "without scheme",
		"config.kafka.brokers={kafka-1}":                       "config.kafka.brokers: write each address as host:port",
		"config.redis.addrs={a:1,redis}":                       "config.redis.addrs: write each address as host:port",
		"config.flows[0].window=30":                            "config.flows.0.window=30",
		"secrets.kafkaPassword.name=a":                         "needs config.kafka.sasl.mechanism",
		"ingress.path=dedup":                                   "must start with /",
		"jobs.migrationDeadlineSeconds=0":                      "at least 1",
		"serviceAccount.name=a,serviceAccount.annotations.b=c": "existing account",
		"config.postgres.url=,pods.envFrom[0].secretRef.name=a,postgresOwnerURL=postgres://o@db/d": "would override",
		"config.postgres.url=,pods.envFrom[0].secretRef.name=a,networkPolicy.enabled=true":         "extraEgress",
		"archive.enabled=true":                 "config.archive.s3.bucket",
		"secrets.postgresOwnerPassword.name=a": "needs postgresOwnerURL",
	} {
		out, err := template(t, threeAddresses, "--set="+value).CombinedOutput()
		require.Error(t, err, value)
		require.Contains(t, string(out), says)
	}
}
