package kubernetes

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strings"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/config"
)

func selects(selector, labels map[string]string) bool {
	for k, v := range selector {
		if labels[k] != v {
			return false
		}
	}
	return len(selector) > 0
}

// selectors: each object selects only the pods that it is named after, and the policy dedup all.
func (m *manifests) selectors(say sayer) {
	for _, p := range m.pods() {
		check := func(h *header, selector map[string]string) {
			want := p.name == strings.TrimSuffix(h.Metadata.Name, "-metrics") || h.Kind == "NetworkPolicy" && h.Metadata.Name == "dedup"
			say(selects(selector, p.Metadata.Labels) != want, "labels: the selector of %s %s is wrong about %s", h.Kind, h.Metadata.Name, p.name)
		}
		for i := range m.workloads {
			w := &m.workloads[i]
			check(&w.header, w.Spec.Selector.MatchLabels)
			check(&w.header, w.Spec.Template.Spec.TopologySpreadConstraints[0].LabelSelector.MatchLabels)
		}
		for i := range m.services {
			check(&m.services[i].header, m.services[i].Spec.Selector)
		}
		for i := range m.budgets {
			check(&m.budgets[i].header, m.budgets[i].Spec.Selector.MatchLabels)
		}
		for i := range m.policies {
			check(&m.policies[i].header, m.policies[i].Spec.PodSelector.MatchLabels)
		}
	}
}

// waysIn: dedup-serve leads to the API's port, and everything else to the metrics.
func (m *manifests) waysIn(say sayer) {
	for i := range m.services {
		name, s := m.services[i].Metadata.Name, &m.services[i].Spec
		to := s.Ports[0]
		if name == "dedup-serve" {
			say(to.TargetPort != "http" || s.ClusterIP != "" || s.Type != "ClusterIP", "the Service of serve leads to port %s", to.TargetPort)
		} else {
			say(to.TargetPort != "ops" || to.Port != 9090 || s.ClusterIP != "None" || s.Type != "", "Service %s is not headless on port ops", name)
		}
	}
	for i := range m.workloads {
		w := &m.workloads[i]
		say(w.Kind == "StatefulSet" && w.Spec.ServiceName != "dedup", "the StatefulSet does not name the headless Service")
	}
	for i := range m.policies {
		name, p := m.policies[i].Metadata.Name, &m.policies[i].Spec
		for _, in := range p.Ingress {
			say((in.Ports[0].Port == "http") != (name == "dedup-serve") || len(in.From) == 0, "NetworkPolicy %s lets in port %s", name, in.Ports[0].Port)
		}
		say(slices.Contains(p.PolicyTypes, "Egress") && len(p.Egress) == 0, "NetworkPolicy %s has no way out", name)
	}
}

// waysOut: the policies let the pod out to every port of its configuration.
func (m *manifests) waysOut(p *pod, cfg *config.Config, say sayer) {
	var open []string
	for i := range m.policies {
		policy := &m.policies[i]
		for _, e := range policy.Spec.Egress {
			if len(e.To) == 0 && policy.isHook() == p.hook && selects(policy.Spec.PodSelector.MatchLabels, p.Metadata.Labels) {
				for _, port := range e.Ports {
					open = append(open, port.Port)
				}
			}
		}
	}
	for _, port := range portsOf(cfg) {
		say(len(m.policies) > 0 && !slices.Contains(open, port), "%s: no way out to port %s: %v", p.name, port, open)
	}
}

func portsOf(cfg *config.Config) []string {
	ports := []string{"53"}
	for _, address := range slices.Concat(cfg.Kafka.Brokers, cfg.Redis.Addrs) {
		_, port, _ := net.SplitHostPort(address)
		ports = append(ports, port)
	}
	s3 := cfg.Archive.S3
	for _, text := range []string{
		cfg.Postgres.URL.Reveal(), cfg.Postgres.SearchURL.Reveal(), cfg.Kafka.SASL.OAuth.TokenURL.Reveal(), cfg.OTel.Endpoint, s3.Endpoint,
	} {
		if u, err := connect.ParsePostgresURL(text); err == nil && text != "" {
			for host := range strings.SplitSeq(u.Host, ",") {
				ports = append(ports, cmp.Or((&url.URL{Host: host}).Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme], "5432"))
			}
		}
	}
	if cfg.Postgres.AWSIAM || cfg.Kafka.SASL.Mechanism == config.MSKIAM || s3.Bucket != "" && (s3.Endpoint == "" || s3.AccessKey.File == "") {
		ports = append(ports, "443") // STS or Amazon S3
	}
	return ports
}
