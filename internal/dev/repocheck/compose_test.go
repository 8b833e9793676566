package repocheck

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"dedupledger/internal/config"
	"dedupledger/internal/dev/devservices"
)

// composition is docker-compose.yml: all that it may say, and nothing else.
type composition struct {
	Dedup    yaml.Node              `yaml:"x-dedup"`
	Services map[string]*composed   `yaml:"services"`
	Volumes  map[string]*emptyBlock `yaml:"volumes"`
}

type emptyBlock struct{}

type composed struct {
	Image string
	Build struct{ Context, Target string }

	Command, Entrypoint []string
	Environment         map[string]string
	Ports, Volumes      []string
	Profiles            []string
	Restart, User       string
	StopGracePeriod     string   `yaml:"stop_grace_period"`
	PullPolicy          string   `yaml:"pull_policy"`
	ReadOnly            bool     `yaml:"read_only"`
	CapDrop             []string `yaml:"cap_drop"`
	SecurityOpt         []string `yaml:"security_opt"`
	Healthcheck         *struct {
		Test              []string
		Interval, Timeout string
		Retries           int
	}
	DependsOn map[string]struct{ Condition string } `yaml:"depends_on"`
}

const ownImage = "dedup-ledger:local"

func readComposition(t *testing.T) *composition {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "docker-compose.yml"))
	require.NoError(t, err)
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	var c composition
	require.NoError(t, d.Decode(&c))
	require.NotEmpty(t, c.Services)
	return &c
}

// interpolated puts the defaults of variables in, as Compose does.
func interpolated(s string) string {
	return regexp.MustCompile(`\$\{[A-Z_]+:-([^}]*)\}`).ReplaceAllString(s, "$1")
}

func TestComposeIsOfThisMachineAlone(t *testing.T) {
	t.Parallel()
	c := readComposition(t)
	pinned := []string{devservices.KafkaImage, devservices.RedisImage, devservices.PostgresImage, ownImage, "prom/prometheus:v3.5.0", "grafana/grafana:12.1.0"}
	for name, s := range c.Services {
		require.Contains(t, pinned, s.Image, name)
		for _, port := range s.Ports {
			require.Regexp(t, `^127\.0\.0\.1:\d+:\d+$`, interpolated(port), name)
		}
		for _, v := range s.Volumes {
			from, _, _ := strings.Cut(interpolated(v), ":")
			if strings.HasPrefix(from, ".") {
				_, err := os.Stat(filepath.Join(root, from))
				require.NoError(t, err, name)
				require.Equal(t, name != "folder", strings.HasSuffix(v, ":ro"), "only the watcher moves files; %s: %s", name, v)
			} else {
				require.Contains(t, c.Volumes, from, name)
			}
		}
		for other, d := range s.DependsOn {
			require.Contains(t, c.Services, other, name)
			require.Contains(t, []string{"service_healthy", "service_completed_successfully"}, d.Condition, name)
			if d.Condition == "service_healthy" {
				require.NotNil(t, c.Services[other].Healthcheck, "%s waits for the health of %s", name, other)
			}
		}
	}
	for _, name := range []string{"kafka", "redis", "postgres"} {
		require.NotNil(t, c.Services[name].Healthcheck, name)
		require.True(t, strings.HasPrefix(c.Services[name].Volumes[0], name+":"), "%s keeps its data in a named volume", name)
	}
	require.NotNil(t, c.Services["dedup"].Healthcheck)
}

// TestComposeConfiguresTheProgram: what the program is given is known to it and
// allowed.
func TestComposeConfiguresTheProgram(t *testing.T) {
	t.Parallel()
	needs := map[string][]string{
		"migrate": {"postgres.url"}, "indexes": {"postgres.url"}, "topics": config.Required(), "dedup": config.Required(),
		"clean": {"kafka.brokers"}, "duplicates": {"kafka.brokers"}, "archive": {"postgres.url"},
		"serve": {"kafka.brokers", "redis.addrs", "postgres.url", "http.listen"}, "folder": {"kafka.brokers", "postgres.url"},
	}
	var ours []string
	for name, s := range readComposition(t).Services {
		if s.Image != ownImage {
			continue
		}
		ours = append(ours, name)
		require.True(t, s.ReadOnly)
		var environ []string
		for k, v := range s.Environment {
			environ = append(environ, k+"="+mounted(s, interpolated(v)))
		}
		_, warnings, err := config.Load("", environ, needs[name]...)
		require.NoError(t, err, name)
		require.Empty(t, warnings, name)
	}
	require.Len(t, ours, len(needs))
}

func TestComposeBuildsOnce(t *testing.T) {
	t.Parallel()
	services := readComposition(t).Services
	require.Equal(t, "minimal", interpolated(services["migrate"].Build.Target), "up needs no other step, and no demo")
	var followsBuild func(name string) bool
	followsBuild = func(name string) bool {
		return name == "migrate" || slices.ContainsFunc(slices.Collect(maps.Keys(services[name].DependsOn)), followsBuild)
	}
	for name, s := range services {
		require.Equal(t, name == "migrate", s.Build.Context != "", name)
		if s.Image == ownImage {
			require.Equal(t, map[bool]string{true: "build", false: "never"}[name == "migrate"], s.PullPolicy, "%s: up must rebuild after git pull", name)
			require.True(t, followsBuild(name), name)
		}
	}
}

// mounted is a file of the tree that the container has under this name, or the name.
func mounted(s *composed, name string) string {
	for _, v := range s.Volumes {
		if from, rest, _ := strings.Cut(v, ":"); strings.HasPrefix(from, ".") && rest == name+":ro" {
			return filepath.Join(root, from)
		}
	}
	return name
}

// TestComposeMonitors: Prometheus reads a configuration with our rules and asks
// services that are there; Grafana is provisioned with it and opens on the
// dashboard. Nothing runs these two here.
func TestComposeMonitors(t *testing.T) {
	t.Parallel()
	c := readComposition(t)
	var prometheus struct {
		Rules  []string `yaml:"rule_files"`
		Scrape []struct {
			Targets []struct{ Targets []string } `yaml:"static_configs"`
		} `yaml:"scrape_configs"`
	}
	require.NoError(t, yaml.Unmarshal([]byte(readRoot(t, "deploy/prometheus/prometheus.yml")), &prometheus))
	require.Equal(t, []string{"dedup-ledger.rules.yml"}, prometheus.Rules)
	for _, s := range prometheus.Scrape {
		name, port, _ := strings.Cut(s.Targets[0].Targets[0], ":")
		require.Contains(t, c.Services, name)
		require.True(t, strings.HasSuffix(c.Services[name].Ports[0], ":"+port), name)
	}
	var source struct {
		Datasources []struct{ Type, URL string }
	}
	require.NoError(t, yaml.Unmarshal([]byte(readRoot(t, "deploy/grafana/provisioning/datasources/prometheus.yml")), &source))
	require.Equal(t, "http://prometheus:9090", source.Datasources[0].URL)
	require.True(t, strings.HasSuffix(c.Services["prometheus"].Ports[0], ":9090"))

	var provided struct {
		Providers []struct{ Options struct{ Path string } }
	}
	require.NoError(t, yaml.Unmarshal([]byte(readRoot(t, "deploy/grafana/provisioning/dashboards/dedup-ledger.yml")), &provided))
	grafana := c.Services["grafana"]
	at := provided.Providers[0].Options.Path
	require.Equal(t, []string{"./deploy/grafana:" + at + ":ro"}, grafana.Volumes)
	require.Equal(t, at+"/provisioning", grafana.Environment["GF_PATHS_PROVISIONING"])
	require.Equal(t, at+"/dashboard.json", grafana.Environment["GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH"])
	for _, name := range []string{"prometheus", "grafana"} {
		require.Equal(t, []string{"monitoring"}, c.Services[name].Profiles, name)
		require.Regexp(t, `:v?\d+\.\d+\.\d+$`, c.Services[name].Image, "pinned")
	}
}

func readRoot(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	require.NoError(t, err)
	return string(text)
}

// TestImagesArePinnedOnce: what says the images' tags beside images.go says the
// same.
func TestImagesArePinnedOnce(t *testing.T) {
	t.Parallel()
	engine := readRoot(t, "internal/dev/devservices/docker-local.sh")
	for name, image := range map[string]string{
		"KAFKA": devservices.KafkaImage, "REDIS": devservices.RedisImage, "POSTGRES": devservices.PostgresImage,
	} {
		require.Contains(t, engine, "\n"+name+"_IMAGE="+image+"\n")
		require.Regexp(t, `^[a-z/]+:\d+\.\d+`, image, "a tag that says major and minor")
	}
	_, kafka, _ := strings.Cut(devservices.KafkaImage, ":")
	require.Contains(t, readRoot(t, "internal/dev/devservices/install.sh"), "\nkafka="+kafka+"\n")
}

// TestDockerfile: every image is static, without a shell, not root.
func TestDockerfile(t *testing.T) {
	t.Parallel()
	text := readRoot(t, "Dockerfile")
	parts := regexp.MustCompile(`(?m)^FROM `).Split(text, -1)[1:]
	var names []string
	for _, p := range parts {
		head, body, _ := strings.Cut(p, "\n")
		from, name, _ := strings.Cut(head, " AS ")
		names = append(names, name)
		if name == "build" {
			mod := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(readRoot(t, "go.mod"))
			require.Regexp(t, `^golang:`+regexp.QuoteMeta(mod[1])+`\.\d+$`, from)
			continue
		}
		require.Equal(t, "scratch", from, name)
		require.Contains(t, body, "\nUSER 65532:65532\n", name)
		require.Contains(t, body, "\nENTRYPOINT [\"/dedup\"]\n", name)
	}
	require.Equal(t, []string{"binary", "build", "minimal", "source"}, names, "binary is built without the others, source is the default")
}

// TestBuildContext: what is needed to build the program is let into the image's
// build, and nothing else of the top level.
func TestBuildContext(t *testing.T) {
	t.Parallel()
	var let []string
	for line := range strings.Lines(readRoot(t, ".dockerignore")) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), "!"); ok {
			let = append(let, name)
		}
	}
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", `{{if not .Standard}}{{with .Module}}{{if .Main}}{{$.ImportPath}}{{end}}{{end}}{{end}}`, "./cmd/dedup")
	cmd.Dir = root
	out, err := cmd.Output()
	require.NoError(t, err)
	needed := []string{"Makefile", "go.mod", "go.sum", "bin/dedup"}
	for p := range strings.FieldsSeq(string(out)) {
		top, _, _ := strings.Cut(strings.TrimPrefix(p, module+"/"), "/")
		needed = append(needed, top)
	}
	slices.Sort(needed)
	slices.Sort(let)
	require.Equal(t, slices.Compact(needed), let)
}

// TestDockerSlice: a test that is renamed does not drop out of the slice unseen.
func TestDockerSlice(t *testing.T) {
	t.Parallel()
	slice := regexp.MustCompile(`(?m)^DOCKER_SLICE := ((?:.*\$\\\n)*.*)$`).FindStringSubmatch(readRoot(t, "Makefile"))
	require.NotNil(t, slice)
	var tests string
	for _, f := range treeFiles(t, "_test.go") {
		if strings.HasPrefix(f.path, "integration/") {
			tests += f.text
		}
	}
	names := strings.Split(strings.ReplaceAll(slice[1], "$\\\n", ""), "|")
	require.Len(t, names, 7)
	for _, name := range names {
		require.Contains(t, tests, "\nfunc "+name+"(t *testing.T)")
	}
}
