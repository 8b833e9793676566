//go:build tools

package kubernetes

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

type named struct{ Name string }

// lenient has the fields that pass a user's values through, which the strict types lack.
type lenient struct {
	header `yaml:",inline"`
	Spec   struct {
		Deadline    int `yaml:"activeDeadlineSeconds"`
		Template    lenientPod
		JobTemplate struct{ Spec struct{ Template lenientPod } } `yaml:"jobTemplate"`
		Rules       []struct {
			HTTP struct{ Paths []struct{ Path string } }
		}
	}
}

type lenientPod struct {
	Spec struct {
		Account    string  `yaml:"serviceAccountName"`
		Init       []named `yaml:"initContainers"`
		Containers []struct {
			Name    string
			EnvFrom []map[string]named `yaml:"envFrom"`
		}
	}
}

// renderLeniently returns the objects by kind and name.
func renderLeniently(t *testing.T, args ...string) map[string]*lenient {
	t.Helper()
	all := map[string]*lenient{}
	for d := yaml.NewDecoder(strings.NewReader(output(t, template(t, args...)))); ; {
		o := &lenient{}
		err := d.Decode(o)
		if errors.Is(err, io.EOF) {
			return all
		}
		require.NoError(t, err)
		if o.Kind == "CronJob" {
			o.Spec.Template = o.Spec.JobTemplate.Spec.Template
		}
		all[o.Kind+"/"+o.Metadata.Name] = o
	}
}

func TestChartFitsAnExistingCluster(t *testing.T) {
	t.Parallel()
	all := renderLeniently(t, "--values=testdata/cluster.yaml")
	pods := map[string]string{}
	for name, o := range all {
		require.NotEqual(t, "ServiceAccount", o.Kind)
		if p := o.Spec.Template.Spec; p.Account != "" {
			require.Equal(t, "dedup-env", p.Containers[0].EnvFrom[0]["secretRef"].Name, name)
			pods[name] = p.Account + ":"
			for _, c := range p.Init {
				pods[name] += " " + c.Name
			}
			for _, c := range p.Containers {
				pods[name] += " " + c.Name
			}
		}
	}
	require.Equal(t, map[string]string{
		"StatefulSet/dedup": "app: proxy filter logs", "Deployment/dedup-serve": "app: proxy serve gateway",
		"Job/dedup-topics": "app: proxy topics", "Job/dedup-activate": "app: proxy activate", "Job/dedup-migrate": "owner: proxy migrate",
		"Job/dedup-indexes":    "owner: proxy indexes",
		"CronJob/dedup-months": "owner: proxy months", "CronJob/dedup-archive": "owner: proxy archive verify", "CronJob/dedup-admin": "owner: proxy admin",
	}, pods)
	require.Equal(t, 2_000_000, all["Job/dedup-migrate"].Spec.Deadline)
	require.Equal(t, "/dedup", all["Ingress/dedup"].Spec.Rules[0].HTTP.Paths[0].Path)
	for _, name := range []string{"Job/dedup-activate", "ConfigMap/dedup-activate"} {
		require.Equal(t, "pre-install,pre-upgrade,pre-rollback", all[name].Metadata.Annotations["helm.sh/hook"], name)
	}
}

func TestEachUpgradeActivatesItsRules(t *testing.T) {
	t.Parallel()
	job := renderLeniently(t, threeAddresses, "--set=jobs.accept={orders}")["Job/dedup-activate"]
	require.Equal(t, "pre-install,pre-upgrade", job.Metadata.Annotations["helm.sh/hook"])

	args := render(t, threeAddresses, "--set=jobs.accept={orders}").pod("dedup-activate").main().Args
	require.Subset(t, args, []string{"activate", "--keep-key-version", "--accept=orders"})
}

func TestAReleaseNamesItsImage(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	output(t, exec.CommandContext(t.Context(), "cp", "-RL", chart, folder))
	name := func(version string) *exec.Cmd {
		c := exec.CommandContext(t.Context(), filepath.Join(folder, "helm/name-image.sh"), "ghcr.io/acme/dedup", version)
		programs, err := filepath.Abs(filepath.Dir(tool(t, "helm", "helm")))
		require.NoError(t, err)
		c.Env = append(os.Environ(), "PATH="+programs+":"+os.Getenv("PATH"))
		return c
	}
	require.Error(t, name("0.0.1").Run(), "the tag must be the chart's version")
	output(t, name(appVersion(t)))
	filter := decodeText(t, files(t, filepath.Join(folder, "kubernetes"))["statefulset.yaml"]).pod("dedup")
	require.Equal(t, "ghcr.io/acme/dedup:"+appVersion(t), filter.main().Image)
}
