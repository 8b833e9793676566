package outbox_test

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/outbox"
)

func delivery() *outbox.Delivery {
	return &outbox.Delivery{Partner: "a:b", Key: "K1", Envelope: outbox.None, Payload: []byte("body"), Headers: map[string]string{"Content-Type": "text/plain"}}
}

func TestHTTPSender(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status     int
		retryAfter string
		want       error
	}{
		{202, "", nil},
		{302, "", &outbox.SendError{Code: "http.302", Pause: true}},
		{400, "", &outbox.SendError{Code: "http.400", Permanent: true}},
		{401, "", &outbox.SendError{Code: "http.401", Pause: true}},
		{404, "", &outbox.SendError{Code: "http.404", Pause: true}},
		{405, "", &outbox.SendError{Code: "http.405", Pause: true}},
		{413, "", &outbox.SendError{Code: "http.413", Permanent: true}},
		{413, "60", &outbox.SendError{Code: "http.413", RetryAfter: time.Minute}},
		{421, "", &outbox.SendError{Code: "http.421", Pause: true}},
		{499, "", &outbox.SendError{Code: "http.499", Permanent: true}},
		{422, "", &outbox.SendError{Code: "http.422", Permanent: true}},
		{409, "soon", &outbox.SendError{Code: "http.409"}},
		{429, "120", &outbox.SendError{Code: "http.429", Pause: true, RetryAfter: 2 * time.Minute}},
		{503, "Mon, 02 Nov 2026 10:00:00 GMT", &outbox.SendError{Code: "http.503", Pause: true, RetryAfter: time.Hour}},
	} {
		var got []string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			got = append(got, r.Method, string(body), r.Header.Get("Idempotency-Key"), r.Header.Get("Content-Type"), r.Header.Get("Authorization"))
			maps.Copy(w.Header(), http.Header{"Retry-After": {c.retryAfter}, "Date": {"Mon, 02 Nov 2026 09:00:00 GMT"}, "Location": {"/login"}})
			w.WriteHeader(c.status)
		}))
		sender := outbox.HTTPSender{URL: server.URL, Header: http.Header{"Authorization": {"Bearer t"}}, Transport: server.Client().Transport}
		err := sender.Send(t.Context(), delivery())
		server.Close()
		require.Equal(t, c.want, err)
		require.Equal(t, []string{"POST", "body", `"a:b/K1"`, "text/plain", "Bearer t"}, got)
	}
}

func TestFileSender(t *testing.T) {
	t.Parallel()
	sender, d := outbox.FileSender{Dir: t.TempDir(), Suffix: ".edi"}, delivery()
	for range 2 {
		require.NoError(t, sender.Send(t.Context(), d))
	}
	d.Payload = []byte("another message")
	require.Equal(t, &outbox.SendError{Code: "file.exists"}, sender.Send(t.Context(), d))
	files, err := os.ReadDir(sender.Dir)
	require.NoError(t, err)
	require.Len(t, files, 1)
	content, err := os.ReadFile(filepath.Join(sender.Dir, "a=b+K1.edi"))
	require.NoError(t, err)
	require.Equal(t, "body", string(content))
}

func TestKafkaSender(t *testing.T) {
	t.Parallel()
	sender, d := outbox.KafkaSender{Client: bed.Kafka(t), Topic: bed.Topic(t, nil)}, delivery()
	require.NoError(t, sender.Send(t.Context(), d))
	d.Payload = make([]byte, 2<<20)
	require.ErrorContains(t, sender.Send(t.Context(), d), "kafka.message_too_large")
	records := bed.Records(t, sender.Topic)
	require.Len(t, records, 1)
	require.Equal(t, "a:b body", fmt.Sprintf("%s %s", records[0].Key, records[0].Value))
	require.Equal(t, []kgo.RecordHeader{
		{Key: "Content-Type", Value: []byte("text/plain")},
		{Key: "dedup-key", Value: []byte("a:b/K1")},
		{Key: "dedup-id", Value: []byte("884859d3-78cd-5212-87c6-c73b74def247")},
	}, records[0].Headers)
}

func TestKafkaRecordsHaveOneIDPerMessage(t *testing.T) {
	t.Parallel()
	sender := outbox.KafkaSender{Client: bed.Kafka(t), Topic: bed.Topic(t, nil)}
	for _, change := range []func(*outbox.Delivery){
		func(*outbox.Delivery) {},
		func(d *outbox.Delivery) { d.Attempt++ },
		func(d *outbox.Delivery) { d.Headers = map[string]string{"dedup-id": "own"} },
		func(d *outbox.Delivery) { d.ID++ },
		func(d *outbox.Delivery) { d.Key = "K2" },
		func(d *outbox.Delivery) { d.Payload = []byte("from another outbox") },
	} {
		d := delivery()
		d.Envelope = outbox.EDIFACT
		change(d)
		require.NoError(t, sender.Send(t.Context(), d))
	}
	var ids []string
	for _, r := range bed.Records(t, sender.Topic) {
		for _, h := range r.Headers {
			if h.Key == "dedup-id" {
				ids = append(ids, string(h.Value))
			}
		}
	}
	require.Len(t, ids, 6)
	require.Equal(t, []string{ids[0], "own"}, ids[1:3])
	slices.Sort(ids)
	require.Len(t, slices.Compact(ids), 5)
}
