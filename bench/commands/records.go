package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/bench/traffic"
)

const documentSize = 1200

// tenantName gives every tenth tenant's records to one large tenant, which so grows with the hub.
func tenantName(tenant int) string {
	if tenant%tenantsPerTopic == 0 {
		return "large"
	}
	return fmt.Sprint("tenant", tenant)
}

// document is an invoice or an order. Another size changes its content, and keeps its number.
func document(flows []traffic.Flow, number, size int) []byte {
	flow := &flows[number%len(flows)]
	switch number % 3 {
	case 0:
		return traffic.Interchange(flow, int64(number), size)
	case 1:
		return traffic.X12(flow, int64(number), size)
	}
	return traffic.UBL(flow, int64(number), size)
}

// record returns a tenant's nth record. Of each 100, five get a review item, ten are resends, five belong
// to a loop, and ten are JSON orders on a topic without tenants.
func (h *hub) record(flows []traffic.Flow, tenant, n int) *kgo.Record {
	number := 1_000_000 + tenant*h.records + n
	r := &kgo.Record{Topic: "intake." + rawTopic(h.ID, tenant), Key: []byte(tenantName(tenant) + ":as2")}
	name := fmt.Sprint("document-", number)

	switch place := n % 100; {
	case place%10 == 5:
		r.Topic = h.ID.Raw("orders")
		r.Value = fmt.Appendf(nil, `{"id": "order-%d", "tenant": %q}`, number, tenantName(tenant))
	case place%10 == 9:
		r.Value = document(flows, number-9, documentSize)
	case place%20 == 18:
		r.Value = document(flows, number-n, documentSize)
	case place == 31 || place == 62 || place == 93:
		r.Value = document(flows, number-20, documentSize+300)
	case place == 44:
		r.Value = traffic.Interchange(&flows[0], int64(number), documentSize)[:documentSize/2]
	case place == 56 || n == 6:
		name = "stock.csv"
		r.Value = fmt.Appendf(nil, "article;count\nA-%d;7\n", tenant)
	default:
		r.Value = document(flows, number, documentSize)
	}
	r.Headers = []kgo.RecordHeader{{Key: "filename", Value: []byte(name)}}
	return r
}

func (h *hub) sendBacklog(ctx context.Context) error {
	producer, err := kgo.NewClient(kgo.SeedBrokers(h.stage.Services.KafkaBrokers...)) // it partitions by key
	if err != nil {
		return err
	}
	defer producer.Close()

	flows := traffic.Flows()
	sent := kgo.AbortingFirstErrPromise(producer)
	for n := range h.records {
		for tenant := range h.tenants {
			producer.Produce(ctx, h.record(flows, tenant, n), sent.Promise())
		}
	}
	if err := sent.Err(); err != nil {
		return err
	}

	// A consumer has read all orders from the raw topic.
	admin := h.stage.Admin
	ends, err := admin.ListEndOffsets(ctx, h.ID.Raw("orders"))
	if err != nil {
		return err
	}
	return admin.CommitAllOffsets(ctx, h.values["group"], ends.Offsets())
}

// writeFiles writes the inputs of jobs.txt. The folder and the list of keys grow with the hub.
func (h *hub) writeFiles() error {
	if err := os.Mkdir(h.file("processed"), 0o700); err != nil {
		return err
	}
	flows := traffic.Flows()
	files := map[string][]byte{
		"new.edi":       document(flows, 3, documentSize),
		"api.edi":       document(flows, 6, documentSize),
		"delivered.edi": h.record(flows, 1, 2).Value,
		"keys.csv":      []byte("scope,key,sha256,first_seen\n"),
	}
	for n := range h.tenants * 10 {
		files[fmt.Sprint("processed/", n)] = document(flows, 1000+n, documentSize)
	}
	for n := range h.tenants * 100 {
		const line = "%s:legacy,old-%d,%064x,%d\n"
		files["keys.csv"] = fmt.Appendf(files["keys.csv"], line, tenantName(n%h.tenants), n, n, time.Now().Unix()-60)
	}

	var err error
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(h.file(name), content, 0o600))
	}
	return err
}
