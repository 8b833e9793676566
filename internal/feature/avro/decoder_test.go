package avro

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
	"go.uber.org/goleak"

	"dedupledger/internal/base/setting"
	"dedupledger/topics"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func framed(id uint32, body ...byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, id), body...)
}

func fakeRegistry(t *testing.T, opts ...srfake.Option) (*srfake.Registry, *Registry) {
	t.Helper()
	fake := srfake.New(opts...)
	t.Cleanup(fake.Close)
	fake.SeedSchema("number", 1, 1, sr.Schema{Schema: `"long"`})
	return fake, &Registry{URL: setting.NewSecret(fake.URL())}
}

func TestSchemasOfEachKind(t *testing.T) {
	t.Parallel()
	fake, registry := fakeRegistry(t)
	id := sr.SchemaReference{Name: "shop.Id", Subject: "id", Version: 1}
	fake.SeedSchema("id", 1, 2, sr.Schema{Schema: `{"type":"record","name":"shop.Id","fields":[{"name":"n","type":"long"}]}`})
	fake.SeedSchema("head", 1, 3, sr.Schema{
		Schema: `{"type":"record","name":"Head","namespace":"shop","fields":[{"name":"id","type":"Id"}]}`, References: []sr.SchemaReference{id},
	})
	fake.SeedSchema("order", 1, 4, sr.Schema{
		Schema:     `{"type":"record","name":"Order","fields":[{"name":"head","type":"shop.Head"},{"name":"old","type":["null","shop.Id"]}]}`,
		References: []sr.SchemaReference{{Name: "shop.Head", Subject: "head", Version: 1}, id},
	})
	fake.SeedSchema("proto", 1, 5, sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message A {}`})
	fake.SeedSchema("json", 1, 6, sr.Schema{Type: sr.TypeJSON, Schema: `{"type":"object"}`})
	fake.SeedSchema("bad", 1, 7, sr.Schema{Schema: `{"type":"array","items":"Undefined"}`})
	d := NewDecoder(registry)
	for _, c := range []struct {
		value      []byte
		json, code string
	}{
		{value: framed(4, longs(7, 1, 8)...), json: `{"@type":"Order","head":{"id":{"n":7}},"old":{"n":8}}`},
		{value: framed(6, '{', '}'), json: `{}`},
		{value: framed(5, 0), code: topics.CodeProtobuf},
		{value: framed(7, 0), code: topics.CodeAvroBadSchema},
		{value: framed(99, 0), code: topics.CodeAvroUnknownSchema},
		{value: framed(1<<31, 0), code: topics.CodeAvroUnknownSchema},
	} {
		json, code, err := d.AppendJSON(t.Context(), nil, c.value)
		require.NoError(t, err)
		require.Equal(t, []string{c.json, c.code}, []string{string(json), code})
	}

	fake.Close()
	_, _, err := d.AppendJSON(t.Context(), nil, framed(4))
	require.NoError(t, err, "a known schema needs no registry")
	_, code, err := d.AppendJSON(t.Context(), nil, framed(1, 0))
	require.ErrorContains(t, err, "unreachable")
	require.Empty(t, code)
}

func TestAFailureIsNeverAReasonCode(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusOK, http.StatusFound, http.StatusForbidden, http.StatusNotFound, http.StatusTooManyRequests, http.StatusBadGateway} {
		fake, registry := fakeRegistry(t)
		fake.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(status)
			_, _ = w.Write([]byte(`{}`))
			return true
		})
		_, code, err := NewDecoder(registry).AppendJSON(t.Context(), nil, framed(1, 0))
		require.ErrorContains(t, err, "schema_registry.", status)
		require.Empty(t, code, status)
	}
}

func TestAnImpatientCallerGetsTheSchemaLater(t *testing.T) {
	t.Parallel()
	fake, registry := fakeRegistry(t)
	answer, asked := make(chan struct{}), make(chan struct{}, 10)
	fake.Intercept(func(http.ResponseWriter, *http.Request) bool { asked <- struct{}{}; <-answer; return false })
	d := NewDecoder(registry)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for range 3 {
		_, _, err := d.AppendJSON(ended, nil, framed(1, 2))
		require.ErrorContains(t, err, "has not answered")
	}
	close(answer)
	json, _, err := d.AppendJSON(t.Context(), nil, framed(1, 2))
	require.NoError(t, err)
	require.Equal(t, "1", string(json))
	require.Len(t, asked, 1)
}

func TestLoginAndTLS(t *testing.T) {
	t.Parallel()
	fake, registry := fakeRegistry(t, srfake.WithAuth("Basic "+base64.StdEncoding.EncodeToString([]byte("me:right"))))
	server := httptest.NewTLSServer(fake.Handler())
	defer server.Close()
	registry.URL, registry.TLS.Enabled, registry.Username = setting.NewSecret(server.URL), true, "me"
	registry.Password.File = filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(registry.Password.File, []byte("hunter2\n"), 0o600))
	require.ErrorContains(t, registry.Check(t.Context()), "schema_registry.tls.ca_file")

	registry.TLS.CAFile = filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(registry.TLS.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	err := registry.Check(t.Context())
	require.ErrorContains(t, err, "refuses the login")
	require.NotContains(t, err.Error(), "hunter2")

	require.NoError(t, os.WriteFile(registry.Password.File, []byte("right\n"), 0o600))
	require.NoError(t, registry.Check(t.Context()))
}

func TestTheCacheIsBounded(t *testing.T) {
	t.Parallel()
	d := NewDecoder(nil)
	d.keep(name{}, &schema{size: 1})
	for id := range uint64(3 * maxSchemas) {
		d.keep(name{ref: topics.SchemaRef{ID: 1 + id}}, &schema{code: topics.CodeAvroUnknownSchema, until: time.Now()})
		require.LessOrEqual(t, len(d.schemas), maxSchemas)
	}
	require.Contains(t, d.schemas, name{}, "unknown IDs displace no schema")
	for id := range uint64(100) {
		d.keep(name{ref: topics.SchemaRef{ID: 1<<20 + id}}, &schema{size: maxSchemaText})
		require.LessOrEqual(t, d.size, maxSchemaBytes)
	}
}

func TestAnotherServiceIsNotCalledUnreachable(t *testing.T) {
	t.Parallel()
	for _, body := range []string{"<html>Sign in</html>", "", "[]", "{}"} {
		fake, registry := fakeRegistry(t)
		fake.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
			_, _ = w.Write([]byte(body))
			return true
		})
		require.ErrorContains(t, registry.Check(t.Context()), "answers, but not with a schema", body)
	}
}
