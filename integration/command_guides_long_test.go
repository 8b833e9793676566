//go:build long

package integration

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestGuides follows the manual as its readers would, and checks that it left no command out.
//
//nolint:paralleltest // see TestKeycloak
func TestGuides(t *testing.T) {
	log := &commandLog{}
	scenarios := map[string]func(*terminal){
		"quick start": quickStart, "tutorial": tutorial, "existing topic": existingTopic, "actions": dailyActions, "upkeep": upkeep,
		"audit": audit, "outbox": outboxAndInbox, "restore": restoreAndStaging, "repairs": rareRepairs, "archive": archiveAndErasure,
		"files": ownFiles, "batches": splitBatches, "older hub": olderHub, "go live": goLive,
		"three tenants": threeTenants, "observe": observeFirst, "unknown file": loopAndRejection,
		"feeds": answerFeeds, "mail": receiveMail, "further topics": addRawTopics,
	}
	var finished atomic.Int64
	running := make(chan struct{}, 4) // each has a broker, and more of them starve each other on two cores
	follow := func(t *testing.T, scenario func(*terminal)) {
		running <- struct{}{}
		t.Cleanup(func() { <-running })
		term := newTerminal(t, log)
		scenario(term)
		term.stop()
		finished.Add(1)
	}
	t.Run("sign-in", func(t *testing.T) { follow(t, signIn) })
	for name, scenario := range scenarios {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			follow(t, scenario)
		})
	}
	t.Cleanup(func() {
		if int(finished.Load()) <= len(scenarios) {
			t.Log("not all scenarios ran to their end, so the guides may have commands that none ran")
			return
		}
		log.requireComplete(t)
	})
}

const (
	produceEDI = "kcat -P -b localhost -t raw-ingest.edi -k acme:edi -X partitioner=murmur2_random "
	asOwner    = "DEDUP_POSTGRES_URL=postgres://dedup_owner@db/dedup "
)

// install follows the deployment guide.
func (term *terminal) install() {
	term.open("operator/deploy")
	term.followAll("create role", "dedup init", "dedup run")
	term.run("export PGDATABASE=dedup")
}

// send produces orders of acme:as2, which are in partition 0, each written as key=value.
func (term *terminal) send(orders ...string) {
	for _, order := range orders {
		key, value, _ := strings.Cut(order, "=")
		term.sendPlain(term.t, "raw-ingest.as2", &kgo.Record{
			Key: []byte("acme:as2"), Value: []byte(value), Headers: []kgo.RecordHeader{{Key: "dedup-key", Value: []byte(key)}},
		})
	}
}

func (term *terminal) saveInvoice() {
	term.open("start/tutorial")
	term.follow("cat > invoice.edi")
}
