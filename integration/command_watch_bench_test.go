package integration

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/dev/testtopic"
)

// BenchmarkWatcher sends b.N invoices of 2 KB with plain send and with --watch: -benchtime 100000x.
// The rate leaves out the 5 s of --settle. Idle time includes a check of all sent files.
func BenchmarkWatcher(b *testing.B) {
	const settle = 5 * time.Second
	ctx, in, topic := b.Context(), b.TempDir(), "raw-ingest."+uuid.NewString()
	client, err := kgo.NewClient(kgo.SeedBrokers(shared.services.KafkaBrokers[0]))
	require.NoError(b, err)
	defer client.Close()
	admin := kadm.NewClient(client)
	_, err = testtopic.Create(ctx, admin, 1, 1, nil, "intake."+topic)
	require.NoError(b, err)
	defer func() { _, _ = admin.DeleteTopic(ctx, "intake."+topic) }()
	lines := strings.NewReplacer("UNT+8", "UNT+113", "UNS", strings.Repeat("LIN+1++4000000000006:EN'\nQTY+47:12'\nMOA+203:34.00'\n", 35)+"UNS")
	for n := 0; b.Loop(); n++ {
		require.NoError(b, os.WriteFile(fmt.Sprintf("%s/invoice-%d.edi", in, n), []byte(lines.Replace(sampleInvoice(b, n))), 0o600))
	}
	syscall.Sync()
	binary, err := shared.binary()
	require.NoError(b, err)
	dedup := rig.Program{Path: binary}.With("DEDUP_KAFKA_BROKERS="+shared.services.KafkaBrokers[0], "DEDUP_PRESET=hub", "DEDUP_TOPICS_INTAKE=intake.{raw}")
	args := []string{"send", in, "--topic", topic, "--scope=acme:sftp"}
	var plain time.Duration
	for range 2 { // the first warms the broker
		began := time.Now()
		_, err = dedup.Command(ctx, append(args, "--wait=0")...)
		require.NoError(b, err)
		plain = time.Since(began)
	}

	began, log := time.Now(), b.TempDir()+"/log"
	w, err := dedup.Start(log, append(args, "--watch", "--done", b.TempDir())...)
	require.NoError(b, err)
	defer func() { require.NoError(b, w.Terminate(ctx)) }()
	acknowledged := regexp.MustCompile(`files"?[=:](\d+)`)
	require.NoError(b, wait.Until(ctx, 20*time.Millisecond, func() (bool, error) {
		text, err := os.ReadFile(log)
		require.NoError(b, err)
		left := b.N
		for _, m := range acknowledged.FindAllSubmatch(text, -1) {
			n, _ := strconv.Atoi(string(m[1]))
			left -= n
		}
		return left == 0, w.Ended()
	}))
	watching := time.Since(began) - settle
	busy, err := w.Usage()
	require.NoError(b, err)
	pause := max(2*settle, time.Duration(b.N)*2*time.Millisecond)
	require.NoError(b, wait.For(ctx, pause))
	idle, err := w.Usage()
	require.NoError(b, err)

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(b.N)/plain.Seconds(), "plain-files/s")
	b.ReportMetric(float64(b.N)/watching.Seconds(), "watch-files/s")
	b.ReportMetric(plain.Seconds()/watching.Seconds(), "x-plain")
	b.ReportMetric(float64(idle.Peak)/1e6, "peak-MB")
	b.ReportMetric(100*(idle.CPU-busy.CPU).Seconds()/pause.Seconds(), "idle-%core")
}
