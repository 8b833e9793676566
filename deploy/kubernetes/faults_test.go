package kubernetes

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"dedupledger/internal/config"
)

// closing is the longest that internal/program/app takes to close what is open.
const closing = 10 * time.Second

type sayer func(wrong bool, format string, args ...any)

// faults lists everything that does not fit.
func (m *manifests) faults(t *testing.T) (found []string) {
	t.Helper()
	say := func(wrong bool, format string, args ...any) {
		if wrong {
			found = append(found, fmt.Sprintf(format, args...))
		}
	}
	m.selectors(say)
	m.waysIn(say)
	m.schedules(say)
	logins, image := map[string]string{}, "dedup-ledger:"+appVersion(t)
	for _, p := range m.pods() {
		m.account(p, say)
		for _, c := range p.containers() {
			p.safe(&c, say)
			say(c.Image != image, "%s: image %s is not %s", p.name, c.Image, image)
			out, err := help(t, c.Args)
			say(err != nil, "%s: dedup %v: %v: %s", p.name, c.Args, err, out)
		}
		cfg, err := p.load(t)
		if err != nil {
			say(true, "%s: dedup.yaml: %v", p.name, err)
			continue
		}
		m.waysOut(p, cfg, say)
		if p.Spec.RestartPolicy == "" {
			m.server(p, cfg, say)
		}
		password, _ := cfg.Postgres.Password.Reveal()
		url, _, _ := strings.Cut(cfg.Postgres.URL.Reveal(), "sslrootcert=") // its folder differs
		logins[p.name] = url + " " + password
	}
	for _, p := range m.pods() {
		like := map[bool]string{true: "dedup-migrate", false: "dedup"}[p.isOwner()]
		say(logins[p.name] != logins[like], "%s does not connect as %s does", p.name, like)
	}
	return found
}

func appVersion(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../helm/Chart.yaml")
	require.NoError(t, err)
	var chart map[string]any
	require.NoError(t, yaml.Unmarshal(text, &chart))
	require.Regexp(t, `^\d+\.\d+\.\d+$`, chart["appVersion"])
	return fmt.Sprint(chart["appVersion"])
}

func (m *manifests) account(p *pod, say sayer) {
	say(!slices.ContainsFunc(m.all, func(h header) bool {
		return h.Kind == "ServiceAccount" && h.Metadata.Name == p.Spec.ServiceAccountName && h.isHook() == p.hook
	}), "%s: no service account %s", p.name, p.Spec.ServiceAccountName)
}

// safe: not root, nothing to write to, and bounded.
func (p *pod) safe(c *container, say sayer) {
	all, own := p.Spec.SecurityContext, c.SecurityContext
	say(len(p.Spec.Containers) != 1, "%s: more containers than one", p.name)
	say(!all.RunAsNonRoot || all.RunAsUser == 0 || !own.ReadOnlyRootFilesystem ||
		*own.AllowPrivilegeEscalation || !slices.Equal(own.Capabilities.Drop, []string{"ALL"}), "%s: may do as root does", p.name)
	say(*p.Spec.AutomountServiceAccountToken || *p.Spec.EnableServiceLinks, "%s: is told of the cluster what it does not need", p.name)
	memory := mebibytes(c.Resources.Limits.Memory)
	say(memory == 0 || c.Resources.Requests.CPU == "", "%s: no resources", p.name)
	for _, e := range c.Env {
		limit := mebibytes(e.Value)
		say(e.Name == "GOMEMLIMIT" && (limit == 0 || limit >= memory), "%s: GOMEMLIMIT %s is not below the limit of %d MiB", p.name, e.Value, memory)
	}
}

// server: the filter or the API has time to stop, and is called where it listens.
func (m *manifests) server(p *pod, cfg *config.Config, say sayer) {
	needs, want := cfg.Processor.ShutdownGrace, map[string]string{"ops": cfg.HTTP.OpsListen}
	if p.name == "dedup" {
		say(cfg.Processor.Slot != "$ordinal", "processor.slot is %s: the pods of a StatefulSet have numbers", cfg.Processor.Slot)
	} else {
		needs, want["http"] = cfg.HTTP.ShutdownDelay, cfg.HTTP.Listen
		if cfg.HTTP.TokensFile == "" {
			want["http"] = ""
			say(cfg.HTTP.Listen != "127.0.0.1:8080", "%s has no tokens, but listens on %s", p.name, cfg.HTTP.Listen)
		}
		say(needs == 0, "%s has no shutdown delay", p.name)
	}
	grace := time.Duration(p.Spec.TerminationGracePeriodSeconds) * time.Second
	say(grace <= needs+closing, "%s: terminationGracePeriodSeconds is %s, but stopping takes up to %s", p.name, grace, needs+closing)

	c, ports := p.main(), map[string]string{}
	for _, port := range c.Ports {
		ports[port.Name] = ":" + strconv.Itoa(port.ContainerPort)
	}
	for name, listen := range want {
		say(ports[name] != listen, "%s: port %s is %s, but it listens on %s", p.name, name, ports[name], listen)
	}
	for path, probe := range map[string]probe{"/healthz": c.LivenessProbe, "/readyz": c.ReadinessProbe} {
		say(probe.HTTPGet.Path != path || probe.HTTPGet.Port != "ops", "%s: probe %s is at %v", p.name, path, probe.HTTPGet)
	}
	marks := p.Metadata.Annotations
	annotated := ":"+marks["prometheus.io/port"] == want["ops"] && marks["prometheus.io/path"] == "/metrics" && marks["prometheus.io/scrape"] == "true"
	monitored := slices.ContainsFunc(m.all, func(h header) bool { return h.Kind == "ServiceMonitor" })
	say(annotated == monitored, "%s: not scraped exactly once; prometheus.io/port must be %s: %v", p.name, want["ops"], marks)
}

func (m *manifests) schedules(say sayer) {
	for i := range m.cronJobs {
		name, cron := m.cronJobs[i].Metadata.Name, &m.cronJobs[i].Spec
		say(!regexp.MustCompile(`^\d+ \d+ \* \* \*$`).MatchString(cron.Schedule), "%s: schedule %q is not daily", name, cron.Schedule)
		say(cron.Suspend != (name == "dedup-admin"), "%s: suspend is %t", name, cron.Suspend)
		say(cron.ConcurrencyPolicy != "Forbid", "%s does not keep to one run at a time", name)
	}
}
