//go:build long

package kubernetes

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/pki"
)

// cluster is a kube-apiserver with etcd on loopback. It has no controllers and no nodes.
type cluster struct {
	url, token, kubeconfig string
	client                 *http.Client
}

func until(t *testing.T, what string, is func() bool) {
	t.Helper()
	poll := time.Tick(50 * time.Millisecond)
	for deadline := time.Now().Add(5 * time.Minute); !is(); <-poll {
		require.True(t, time.Now().Before(deadline), "waiting until %s", what)
	}
}

func freePort(t *testing.T) string {
	t.Helper()
	port, err := devservices.FreePort()
	require.NoError(t, err)
	return strconv.Itoa(port)
}

func start(t *testing.T, environ []string, path string, args ...string) *devservices.Child {
	t.Helper()
	child, err := devservices.StartChildIn(environ, path, args, filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, child.Kill())
		if t.Failed() {
			t.Logf("%s:\n%s", filepath.Base(path), child.Log())
		}
	})
	return child
}

func write(t *testing.T, text string) (file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func startCluster(t *testing.T) *cluster {
	t.Helper()
	authority, err := pki.NewAuthority("cluster")
	require.NoError(t, err)
	pair, err := devservices.IssueServer(authority)
	require.NoError(t, err)
	cert, key, err := pair.Write(t.TempDir(), "server")
	require.NoError(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority.PEM)
	etcd, peer, port := "http://127.0.0.1:"+freePort(t), "http://127.0.0.1:"+freePort(t), freePort(t)
	c := &cluster{
		url: "https://127.0.0.1:" + port, token: rand.Text(),
		client: &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}},
	}
	start(t, nil, tool(t, "etcd", "etcd"), "--data-dir="+t.TempDir(), "--unsafe-no-fsync", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer)
	start(t, nil, tool(t, "kubernetes", "kube-apiserver"), "--etcd-servers="+etcd, "--secure-port="+port,
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24",
		"--tls-cert-file="+cert, "--tls-private-key-file="+key, "--token-auth-file="+write(t, c.token+",admin,1,system:masters"), "--authorization-mode=RBAC",
		"--service-account-issuer="+c.url, "--service-account-key-file="+cert, "--service-account-signing-key-file="+key)
	c.kubeconfig = write(t, fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: c, user: c}}],
		clusters: [{name: c, cluster: {server: %q, certificate-authority: %q}}], users: [{name: c, user: {token: %q}}]}`, c.url, write(t, string(authority.PEM)), c.token))
	until(t, "kube-apiserver is ready", func() bool {
		_, err := c.try(t.Context(), http.MethodGet, "/readyz", "")
		return err == nil
	})
	return c
}

func (c *cluster) try(ctx context.Context, method, path, body string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, c.url+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Authorization", "Bearer "+c.token)
	r.Header.Set("Content-Type", "application/yaml")
	if method == http.MethodPatch {
		r.Header.Set("Content-Type", "application/apply-patch+yaml")
	}
	return send(c.client, r)
}

// send returns the body of a successful response.
func send(client *http.Client, r *http.Request) ([]byte, error) {
	resp, err := client.Do(r)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	answer, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusMultipleChoices {
		return nil, fmt.Errorf("%s: %s", resp.Status, answer)
	}
	return answer, err
}

// apply creates or changes an object, and refuses unknown fields.
func (c *cluster) apply(t *testing.T, path, object string) {
	t.Helper()
	_, err := c.try(t.Context(), http.MethodPatch, path+"?fieldManager=test&fieldValidation=Strict", object)
	require.NoError(t, err, path)
}

func get[T any](t *testing.T, c *cluster, path string) (object T) {
	t.Helper()
	text, err := c.try(t.Context(), http.MethodGet, path, "")
	require.NoError(t, err, path)
	require.NoError(t, yaml.Unmarshal(text, &object))
	return object
}

// collection is the path of a kind's objects in a namespace.
func collection(apiVersion, namespace, kind string) string {
	prefix := "/apis/"
	if apiVersion == "v1" {
		prefix = "/api/"
	}
	return prefix + apiVersion + "/namespaces/" + namespace + "/" + strings.Replace(strings.ToLower(kind)+"s", "policys", "policies", 1)
}

// namespace creates one that admits only pods of the restricted security standard.
func (c *cluster) namespace(t *testing.T, name string) {
	t.Helper()
	c.apply(t, "/api/v1/namespaces/"+name, "{apiVersion: v1, kind: Namespace, metadata: {name: "+name+", labels: {pod-security.kubernetes.io/enforce: restricted}}}")
}

func (c *cluster) helm(t *testing.T, namespace string, args ...string) *exec.Cmd {
	t.Helper()
	return helm(t, append(args, "--kubeconfig="+c.kubeconfig, "--namespace="+namespace)...)
}
