package kubernetes

import (
	"net"
	"strconv"
	"testing"
	"time"
)

// serving: the API's pods read the same configuration, are the only ones that its
// Service and its NetworkPolicy mean, and are called where they listen.
func (m *manifests) serving(t *testing.T, file string, say sayer) {
	t.Helper()
	s := &m.serve
	for _, p := range m.pods() {
		isAPI := p.name == s.pods.Metadata.Name
		for name, selector := range map[string]map[string]string{
			"Deployment": s.pods.Spec.Selector.MatchLabels, "Service of serve": s.service.Spec.Selector, "NetworkPolicy of serve": s.network.Spec.PodSelector.MatchLabels,
			"topologySpreadConstraints": s.pods.Spec.Template.Spec.TopologySpreadConstraints[0].LabelSelector.MatchLabels,
		} {
			say(selects(selector, p.labels) != isAPI, "labels: the selector of %s is not that of the API alone (%s)", name, p.name)
		}
		if isAPI {
			s.listens(t, &p, file, say)
		}
	}
	say(len(s.network.Spec.PolicyTypes) != 1 || s.network.Spec.PolicyTypes[0] != "Ingress", "the NetworkPolicy of serve closes a way out that the other one opens")
	in := s.network.Spec.Ingress[0]
	say(in.Ports[0].Port != "http" || len(in.From) != 1, "the NetworkPolicy of serve lets in port %s", in.Ports[0].Port)
	grace := time.Duration(s.pods.Spec.Template.Spec.TerminationGracePeriodSeconds) * time.Second
	say(grace <= closing, "terminationGracePeriodSeconds of serve is %s, the closing takes up to %s", grace, closing)
}

func (s *serving) listens(t *testing.T, p *pod, file string, say sayer) {
	t.Helper()
	cfg, _ := p.load(t, file, say)
	if cfg == nil {
		return
	}
	for i, where := range []struct{ name, address string }{{"http", cfg.HTTP.Listen}, {"ops", cfg.HTTP.OpsListen}} {
		_, port, err := net.SplitHostPort(where.address)
		is := p.container.Ports[i]
		say(err != nil || is.Name != where.name || strconv.Itoa(is.ContainerPort) != port, "port %s of serve is %d, the configuration has %s", where.name, is.ContainerPort, where.address)
	}
	probes(p.container, say)
	to := s.service.Spec.Ports[0]
	say(to.TargetPort != "http" || s.service.Spec.ClusterIP != "" || s.service.Spec.Type != "", "the Service of serve leads to port %s", to.TargetPort)
	marks := s.pods.Spec.Template.Metadata.Annotations
	_, ops, _ := net.SplitHostPort(cfg.HTTP.OpsListen)
	say(marks["prometheus.io/port"] != ops || marks["prometheus.io/path"] != "/metrics" || marks["prometheus.io/scrape"] != "true", "prometheus.io/port of serve is not %s: %v", ops, marks)
}

// probes go to the port of http.ops_listen.
func probes(c *container, say sayer) {
	for want, probe := range map[string]probe{"/healthz": c.LivenessProbe, "/readyz": c.ReadinessProbe} {
		say(probe.HTTPGet.Path != want || probe.HTTPGet.Port != "ops", "probe %s is at %s, port %s", want, probe.HTTPGet.Path, probe.HTTPGet.Port)
	}
}
