package kubernetes

import (
	"encoding/base64"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
	"dedupledger/internal/dev/devservices/pki"
)

// pod is a pod template, named after its object.
type pod struct {
	*podTemplate
	name    string
	hook    bool
	configs []configMap
}

func (p *pod) main() *container { return &p.Spec.Containers[0] }

func (p *pod) containers() []container {
	return slices.Concat(p.Spec.InitContainers, p.Spec.Containers)
}

func (p *pod) isOwner() bool {
	return slices.Contains([]string{"dedup-migrate", "dedup-indexes", "dedup-months", "dedup-archive", "dedup-admin"}, p.name)
}

// mount writes the pod's volumes into a new folder, as the kubelet would, and returns the
// container's environment with its paths moved there. secret gives the content of a key.
func (p *pod) mount(t *testing.T, c *container, secret func(name, key string) string) (environ []string) {
	t.Helper()
	root := t.TempDir()
	moved := strings.NewReplacer("/etc/dedup/", root+"/etc/dedup/").Replace
	for _, m := range c.VolumeMounts {
		folder := filepath.Join(root, m.MountPath)
		require.NoError(t, os.MkdirAll(folder, 0o700))
		for name, text := range p.volume(t, m.Name, secret) {
			require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(moved(text)), 0o600))
		}
	}
	for _, e := range c.Env {
		environ = append(environ, e.Name+"="+moved(e.Value))
	}
	return environ
}

func (p *pod) volume(t *testing.T, name string, secret func(name, key string) string) map[string]string {
	t.Helper()
	v := p.Spec.Volumes[slices.IndexFunc(p.Spec.Volumes, func(v volume) bool { return v.Name == name })]
	content := map[string]string{}
	for _, s := range v.Projected.Sources {
		for _, i := range s.Secret.Items {
			content[i.Path] = secret(s.Secret.Name, i.Key)
		}
	}
	for _, c := range p.configs {
		for name, text := range c.Data {
			switch {
			case p.hook && !c.isHook(): // it does not exist yet
			case c.Kind == "ConfigMap" && c.Metadata.Name == v.ConfigMap.Name:
				content[name] = text
			case c.Kind == "Secret" && c.Metadata.Name == v.Secret.SecretName:
				plain, err := base64.StdEncoding.DecodeString(text)
				require.NoError(t, err)
				content[name] = string(plain)
			}
		}
	}
	return content
}

var certificate = sync.OnceValues(func() (pki.Pair, error) {
	a, err := pki.NewAuthority("ca")
	if err != nil {
		return pki.Pair{}, err
	}
	return a.Issue(pki.Leaf{Name: "client"})
})

// load reads the configuration as the program would in this pod. Each password is the name
// and key of its Secret.
func (p *pod) load(t *testing.T) (*config.Config, error) {
	t.Helper()
	pair, err := certificate()
	require.NoError(t, err)
	environ := p.mount(t, p.main(), func(name, key string) string {
		switch path.Ext(key) {
		case ".crt":
			return string(pair.Certificate)
		case ".key":
			return string(pair.Key)
		case ".yaml":
			return `tokens: [{name: as4, sha256: "` + strings.Repeat("9f", 32) + `", tenants: [acme], roles: [register]}]`
		}
		return name + "/" + key
	})
	required := config.Required()
	if p.isOwner() && p.name != "dedup-admin" {
		required = []string{"postgres.url"}
	}
	file, _ := strings.CutPrefix(environ[0], "DEDUP_CONFIG=")
	cfg, warnings, err := config.Load(file, environ, required...)
	if err == nil && len(warnings) > 0 {
		return nil, fmt.Errorf("%v", warnings)
	}
	return cfg, err
}
