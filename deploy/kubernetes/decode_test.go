// Package kubernetes checks the Helm chart and the manifests generated from it against each
// other, the program and the configuration that they carry.
package kubernetes

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// manifests are the objects of one release, named dedup.
type manifests struct {
	all       []header
	workloads []workload
	jobs      []job
	cronJobs  []cronJob
	configs   []configMap
	services  []service
	budgets   []budget
	policies  []networkPolicy
}

// files returns the manifests in a folder as text, by name.
func files(t *testing.T, folder string) map[string]string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(folder, "*.yaml"))
	require.NoError(t, err)
	require.NotEmpty(t, names)
	all := map[string]string{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		all[filepath.Base(name)] = string(text)
	}
	return all
}

// decode refuses an unknown kind, and a field that is unknown or written twice.
func decode(files map[string]string) (*manifests, error) {
	m := &manifests{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		for text := range strings.SplitSeq(files[name], "\n---\n") {
			if err := m.add(text); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return m, nil
}

func (m *manifests) add(text string) error {
	var h header
	if err := yaml.Unmarshal([]byte(text), &h); err != nil {
		return err
	}
	m.all = append(m.all, h)
	switch kind := h.APIVersion + " " + h.Kind; kind {
	case "apps/v1 StatefulSet", "apps/v1 Deployment":
		return decodeStrict(text, &m.workloads)
	case "batch/v1 Job":
		return decodeStrict(text, &m.jobs)
	case "batch/v1 CronJob":
		return decodeStrict(text, &m.cronJobs)
	case "v1 ConfigMap", "v1 Secret":
		return decodeStrict(text, &m.configs)
	case "v1 Service":
		return decodeStrict(text, &m.services)
	case "policy/v1 PodDisruptionBudget":
		return decodeStrict(text, &m.budgets)
	case "networking.k8s.io/v1 NetworkPolicy":
		return decodeStrict(text, &m.policies)
	case "v1 ServiceAccount", "networking.k8s.io/v1 Ingress", "monitoring.coreos.com/v1 ServiceMonitor", "monitoring.coreos.com/v1 PrometheusRule":
		return nil
	default:
		return fmt.Errorf("unexpected %s", kind)
	}
}

// isHook reports whether Helm creates the object before those of the release. A later hook can use them.
func (h *header) isHook() bool {
	return strings.HasPrefix(h.Metadata.Annotations["helm.sh/hook"], "pre-")
}

// pods returns every pod template.
func (m *manifests) pods() (all []*pod) {
	add := func(h *header, template *podTemplate) {
		all = append(all, &pod{name: h.Metadata.Name, hook: h.isHook(), podTemplate: template, configs: m.configs})
	}
	for i := range m.workloads {
		add(&m.workloads[i].header, &m.workloads[i].Spec.Template)
	}
	for i := range m.jobs {
		add(&m.jobs[i].header, &m.jobs[i].Spec.Template)
	}
	for i := range m.cronJobs {
		add(&m.cronJobs[i].header, &m.cronJobs[i].Spec.JobTemplate.Spec.Template)
	}
	return all
}

func (m *manifests) pod(name string) *pod {
	all := m.pods()
	return all[slices.IndexFunc(all, func(p *pod) bool { return p.name == name })]
}
