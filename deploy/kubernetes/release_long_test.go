//go:build long

package kubernetes

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/program"
	"dedupledger/internal/dev/devservices"
)

// release is the chart in one namespace. It stands in for the Job controller and the kubelet,
// and runs containers as local processes with what the API server holds.
type release struct {
	*cluster
	namespace string
}

func list[T any](t *testing.T, r *release, apiVersion, kind string) []T {
	t.Helper()
	return get[struct{ Items []T }](t, r.cluster, collection(apiVersion, r.namespace, kind)).Items
}

// live returns the objects that pods are made from.
func (r *release) live(t *testing.T) *manifests {
	t.Helper()
	m := &manifests{
		workloads: append(list[workload](t, r, "apps/v1", "StatefulSet"), list[workload](t, r, "apps/v1", "Deployment")...),
		jobs:      list[job](t, r, "batch/v1", "Job"), cronJobs: list[cronJob](t, r, "batch/v1", "CronJob"),
	}
	for _, kind := range []string{"ConfigMap", "Secret"} {
		for _, c := range list[configMap](t, r, "v1", kind) {
			c.Kind = kind // items of a list have none
			m.configs = append(m.configs, c)
		}
	}
	return m
}

// upgrade installs or upgrades the chart, calls run for each hook Job and returns their names.
func (r *release) upgrade(t *testing.T, run func(*pod), args ...string) (hooks []string) {
	t.Helper()
	c := r.helm(t, r.namespace, append([]string{"upgrade", "--install", "dedup", chart}, args...)...)
	var out []byte
	done := make(chan error, 1)
	go func() {
		var err error
		out, err = c.CombinedOutput()
		done <- err
	}()
	until(t, "helm has ended", func() bool {
		jobs := list[struct {
			Metadata metadata
			Status   struct{ Succeeded int }
		}](t, r, "batch/v1", "Job")
		for _, j := range jobs {
			if name := j.Metadata.Name; j.Status.Succeeded == 0 {
				run(r.live(t).pod(name))
				hooks = append(hooks, name)
				r.apply(t, collection("batch/v1", r.namespace, "Job")+"/"+name+"/status", `{apiVersion: batch/v1, kind: Job, metadata: {name: `+name+`}, status: {
					succeeded: 1, startTime: "2000-01-01T00:00:00Z", completionTime: "2000-01-01T00:00:01Z",
					conditions: [{type: SuccessCriteriaMet, status: "True"}, {type: Complete, status: "True"}]}}`)
			}
		}
		return len(done) > 0
	})
	err := <-done
	require.NoError(t, err, string(out))
	return hooks
}

// environ gives a container its volumes and variables. No AWS role is ever looked for.
func (r *release) environ(t *testing.T, p *pod, c *container) []string {
	t.Helper()
	return append(p.mount(t, c, func(name, key string) string {
		text, err := base64.StdEncoding.DecodeString(get[configMap](t, r.cluster, collection("v1", r.namespace, "Secret")+"/"+name).Data[key])
		require.NoError(t, err)
		return string(text)
	}), "AWS_EC2_METADATA_DISABLED=true")
}

// runJob runs a job's containers in order.
func (r *release) runJob(t *testing.T, p *pod) {
	t.Helper()
	binary, err := program.Path()
	require.NoError(t, err)
	for _, c := range p.containers() {
		cmd := exec.CommandContext(t.Context(), binary, c.Args...)
		cmd.Env = r.environ(t, p, &c)
		output(t, cmd)
	}
}

// server is a running filter or API, on ports of its own.
type server struct {
	*devservices.Child
	http, ops string
}

func (r *release) startServer(t *testing.T, name string) *server {
	t.Helper()
	binary, err := program.Path()
	require.NoError(t, err)
	p := r.live(t).pod(name)
	s := &server{http: "127.0.0.1:" + freePort(t), ops: "127.0.0.1:" + freePort(t)}
	environ := append(r.environ(t, p, p.main()), "DEDUP_HTTP_OPS_LISTEN="+s.ops)
	if name == "dedup" {
		environ = append(environ, "DEDUP_PROCESSOR_SLOT=0") // this host's name has no ordinal
	} else {
		environ = append(environ, "DEDUP_HTTP_LISTEN="+s.http)
	}
	s.Child = start(t, environ, binary, p.main().Args...)
	until(t, name+" is ready", func() bool {
		require.False(t, s.ended(), s.Log())
		return s.ready(t)
	})
	return s
}

func (s *server) ended() bool {
	select {
	case <-s.Done():
		return true
	default:
		return false
	}
}

func (s *server) ready(t *testing.T) bool {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+s.ops+"/readyz", http.NoBody)
	require.NoError(t, err)
	_, err = send(&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, r)
	return err == nil
}

// admits asks the API server whether it would accept a pod of the workload.
func (r *release) admits(t *testing.T, kind, name string) {
	t.Helper()
	w := get[struct {
		Spec struct{ Template struct{ Spec any } }
	}](t, r.cluster, collection("apps/v1", r.namespace, kind)+"/"+name)
	spec, err := json.Marshal(w.Spec.Template.Spec)
	require.NoError(t, err)
	_, err = r.try(t.Context(), http.MethodPost, collection("v1", r.namespace, "Pod")+"?dryRun=All",
		fmt.Sprintf("{apiVersion: v1, kind: Pod, metadata: {name: %s}, spec: %s}", name, spec))
	require.NoError(t, err)
}
