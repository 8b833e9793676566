package kubernetes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestManifests(t *testing.T) {
	t.Parallel()
	m, err := decode(files(t, "."))
	require.NoError(t, err)
	require.Len(t, m.pods(), 7)
	require.Empty(t, m.faults(t))
}

// TestManifestsBite is the negative control: each change is refused or found.
func TestManifestsBite(t *testing.T) {
	t.Parallel()
	const (
		filter = "statefulset.yaml"
		api    = "serve-deployment.yaml"
		config = "configmap.yaml"
		months = "months-cronjob.yaml"
	)
	for _, c := range []struct{ file, from, to, says string }{
		{filter, "replicas: 2", "replica: 2", "field replica not found"},
		{filter, "replicas: 2", "replicas: two", filter},
		{filter, "replicas: 2", "replicas: 2\n  replicas: 3", "already defined"},
		{filter, "terminationGracePeriodSeconds: 45", "terminationGracePeriodSeconds: 30", "terminationGracePeriodSeconds"},
		{filter, "{path: /healthz, port: ops}", "{path: /health, port: ops}", "probe"},
		{filter, "{path: /readyz, port: ops}", "{path: /readyz, port: 8080}", "probe"},
		{filter, `prometheus.io/port: "9090"`, `prometheus.io/port: "8080"`, "prometheus.io/port"},
		{filter, "component: filter}", "component: filters}", "labels"},
		{filter, "runAsNonRoot: true", "runAsNonRoot: false", "root"},
		{filter, "drop: [ALL]", "drop: []", "root"},
		{filter, "value: 921MiB", "value: 1200MiB", "GOMEMLIMIT"},
		{filter, "[run]", "[run, --confog]", "unknown flag"},
		{filter, "serviceAccountName: dedup", "serviceAccountName: other", "no service account"},
		{filter, "serviceName: dedup", "serviceName: other", "headless"},
		{config, "shutdown_grace: 25s", "shutdown_grace: 60s", "terminationGracePeriodSeconds"},
		{config, "shutdown_grace", "shutdown_grase", "unknown key"},
		{config, ":9090", ":9091", "port ops"},
		{config, "slot: $ordinal", "slot: auto", "processor.slot"},
		{config, "kafka-2.kafka:9092", "kafka-2.kafka:9093", "no way out to port 9093"},
		{config, "    redis:", "    otel: {endpoint: 'http://collector:4318'}\n    redis:", "no way out to port 4318"},
		{config, "    redis:", "    archive: {s3: {bucket: audit}}\n    redis:", "no way out to port 443"},
		{config, "    redis:", "    months: {prefix_index: open}\n    redis:", "write closed or all"},
		{config, "secrets/redis-password", "secrets/redis", "no such file"},
		{"service.yaml", "component: filter}", "component: filter}\n  type: LoadBalancer", "headless"},
		{"service.yaml", ", app.kubernetes.io/component: filter}", "}", "labels"},
		{"poddisruptionbudget.yaml", "policy/v1", "policy/v1beta1", "policy/v1beta1 PodDisruptionBudget"},
		{"poddisruptionbudget.yaml", "component: filter}", "component: filters}", "labels"},
		{"networkpolicy.yaml", "name: dedup-ledger}", "name: dedup}", "labels"},
		{"topics-job.yaml", "[topics, ensure", "[topics, make", "dedup topics make"},
		{"migrate-job.yaml", "readOnlyRootFilesystem: true", "readOnlyRootFilesystem: false", "root"},
		{"migrate-job.yaml", `"dedup-ledger:`, `"dedup-ledger:1`, "image"},
		{"migrate-job.yaml", "mountPath: /etc/dedup/secrets", "mountPath: /etc/secrets", "no such file"},
		{api, "[serve]", "[server]", "dedup [server]"},
		{api, "DEDUP_HTTP_LISTEN", "DEDUP_HTTP_LISTENS", "DEDUP_HTTP_LISTENS"},
		{api, `value: ":8080"`, `value: ":8081"`, "port http"},
		{api, `value: "10s"`, `value: "0"`, "no shutdown delay"},
		{api, "containerPort: 9090", "containerPort: 9091", "port ops"},
		{api, "{path: /readyz, port: ops}", "{path: /readyz, port: http}", "probe"},
		{api, "terminationGracePeriodSeconds: 30", "terminationGracePeriodSeconds: 20", "terminationGracePeriodSeconds"},
		{api, "path: tokens.yaml", "path: tokens", "no such file"},
		{api, "path: redis-password", "path: redis", "dedup.yaml"},
		{api, "app-password", "owner-password", "does not connect as dedup does"},
		{api, ", app.kubernetes.io/component: serve}", "}", "labels"},
		{"serve-service.yaml", "component: serve}", "component: filter}", "labels"},
		{"serve-service.yaml", "targetPort: http", "targetPort: ops", "Service of serve"},
		{"serve-networkpolicy.yaml", "component: serve}", "component: filter}", "labels"},
		{"serve-networkpolicy.yaml", "{port: http, protocol: TCP}", "{port: ops, protocol: TCP}", "lets in port ops"},
		{"serve-networkpolicy.yaml", "[Ingress]", "[Ingress, Egress]", "way out"},
		{months, "[months, ensure]", "[months, make]", "dedup months make"},
		{months, "{name: dedup-owner}", "{name: dedup}", "does not connect as dedup-migrate does"},
		{months, "owner-password", "app-password", "does not connect as dedup-migrate does"},
		{months, "Forbid", "Replace", "one run at a time"},
		{months, "17 1 * * *", "17 1 1 * *", "not daily"},
	} {
		changed := files(t, ".")
		require.Contains(t, changed[c.file], c.from)
		changed[c.file] = strings.Replace(changed[c.file], c.from, c.to, 1)
		m, err := decode(changed)
		said := fmt.Sprint(err)
		if err == nil {
			said = strings.Join(m.faults(t), "\n")
		}
		require.Contains(t, said, c.says, "%s: %s", c.file, c.to)
	}
}
