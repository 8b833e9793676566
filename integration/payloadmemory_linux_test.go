//go:build long

package integration

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// An API server with the chart's memory limit answers twenty requests for 30 MB at once.
func TestPayloadWorkMemory(t *testing.T) {
	b := newBundle(t, setup{Partitions: 1})
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write(bytes.Repeat([]byte("x"), 30e6))
	require.NoError(t, err)
	require.NoError(t, z.Close())
	large := noise(30e6 + 1)
	for _, m := range []message{keyed("acme:rest", "large", large[1:]), keyed("acme:rest", "large", large[:30e6]), keyed("acme:rest", "packed", packed.Bytes())} {
		b.produce(t, m)
	}
	f := b.start(t, 0)
	b.awaitOutputs(t)
	f.term(t)

	diff := "/v1/diff?original=auto&place=" + b.rawPlaceOf(1)
	kinds := []string{diff, "/v1/evidence?place=" + b.rawPlaceOf(1), "/v1/sightings/payload?place=" + b.rawPlaceOf(1), "/v1/explain?place=" + b.rawPlaceOf(2), "/v1/file-keys"}
	for name, paths := range map[string][]string{"diffs": {diff}, "all kinds": kinds} {
		t.Run(name, func(t *testing.T) {
			api := b.serve(t, "DEDUP_KAFKA_BROKERS="+strings.Join(b.brokers, ","), "GOMEMLIMIT=230MiB")
			var requests errgroup.Group
			for i := range 20 {
				r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, api.url+paths[i%len(paths)], nil)
				require.NoError(t, err)
				if r.URL.RawQuery == "" {
					r.Method, r.Body = http.MethodPost, io.NopCloser(bytes.NewReader(packed.Bytes()))
				}
				requests.Go(func() error { return succeeds(api.http, r) })
			}
			require.NoError(t, requests.Wait())
			peak := api.peakMiB(t)
			t.Logf("peak resident memory %d MiB", peak)
			require.Less(t, peak, 256)
		})
	}
}

func succeeds(c *http.Client, r *http.Request) error {
	response, err := c.Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if _, err = io.Copy(io.Discard, response.Body); err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", r.URL.Path, response.Status)
	}
	return err
}
