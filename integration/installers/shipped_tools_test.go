//go:build tools

package installers

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"dedupledger/internal/dev/devservices"
)

const checkout = "../.."

// container is how a shipped file runs the program.
type container struct {
	Command     []string
	Environment map[string]string
	config      string // the text of its dedup.yaml
}

// containers has the names of Compose's services: migrate, topics, dedup and serve.
type containers map[string]container

func read(t *testing.T, path ...string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return text
}

func stdout(t *testing.T, c *exec.Cmd) []byte {
	t.Helper()
	var stderr strings.Builder
	c.Stderr = &stderr
	out, err := c.Output()
	require.NoError(t, err, "%s\n%s%s", c, out, &stderr)
	return out
}

func compose(t *testing.T, root string) containers {
	t.Helper()
	var file struct{ Services containers }
	require.NoError(t, yaml.Unmarshal(read(t, root, "docker-compose.yml"), &file))
	return file.Services
}

func chart(t *testing.T, root string, values ...string) containers {
	t.Helper()
	helm, err := exec.LookPath(filepath.Join(cmp.Or(os.Getenv(devservices.EnvFolder), checkout+"/.services"), "helm/bin/helm"))
	if err != nil {
		helm = "helm"
	}
	c := exec.CommandContext(t.Context(), helm, append([]string{
		"template", "dedup", root + "/deploy/helm", "--kube-version=1.34.0",
		"--set=config.kafka.brokers={kafka:9092},config.postgres.url=postgres://dedup_app@db/dedup,postgresOwnerURL=postgres://dedup_owner@db/dedup",
	}, values...)...)
	c.Env = []string{"HOME=" + t.TempDir()}
	return pods(t, stdout(t, c))
}

func manifests(t *testing.T, root string) containers {
	t.Helper()
	names, err := filepath.Glob(root + "/deploy/kubernetes/*.yaml")
	require.NoError(t, err)
	var all [][]byte
	for _, name := range names {
		all = append(all, read(t, name))
	}
	return pods(t, bytes.Join(all, []byte("---\n")))
}

type podSpec struct {
	Containers []struct {
		Args []string
		Env  []struct{ Name, Value string }
	}
	Volumes []struct {
		ConfigMap struct{ Name string } `yaml:"configMap"`
	}
}

func pods(t *testing.T, text []byte) containers {
	t.Helper()
	configs, specs := map[string]string{}, map[string]podSpec{}
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var o struct {
			Kind     string
			Metadata struct{ Name string }
			Data     map[string]string
			Spec     struct{ Template struct{ Spec podSpec } }
		}
		err := d.Decode(&o)
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		switch o.Kind {
		case "ConfigMap":
			configs[o.Metadata.Name] = o.Data["dedup.yaml"]
		case "Job", "StatefulSet", "Deployment":
			specs[strings.TrimPrefix(o.Metadata.Name, "dedup-")] = o.Spec.Template.Spec
		}
	}
	all := containers{}
	for name, spec := range specs {
		all[name] = container{spec.Containers[0].Args, map[string]string{}, configs[spec.Volumes[0].ConfigMap.Name]}
		for _, v := range spec.Containers[0].Env {
			all[name].Environment[v.Name] = v.Value
		}
	}
	return all
}
