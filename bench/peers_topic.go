package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"dedupledger/topics"
)

// Value formats of a topic with a fixed scope. The peers do not run such workloads.
const (
	formatJSON = "JSON"
	formatAvro = "Avro"
)

const (
	customers   = 1000
	orderSchema = `{"type":"record","name":"Order","fields":[
		{"name":"id","type":"string"},{"name":"customer","type":"string"},{"name":"placed","type":"long"},
		{"name":"lines","type":{"type":"array","items":{"type":"record","name":"Line","fields":[
			{"name":"sku","type":"string"},{"name":"quantity","type":"int"},{"name":"cents","type":"long"}]}}},
		{"name":"note","type":"string"},{"name":"ref","type":"string"}]}`
)

type order struct {
	ID       string      `avro:"id"       json:"id"`
	Customer string      `avro:"customer" json:"customer"`
	Placed   int64       `avro:"placed"   json:"placed"`
	Lines    []orderLine `avro:"lines"    json:"lines"`
	Note     string      `avro:"note"     json:"note"`
	Ref      string      `avro:"ref"      json:"ref"` // last, for numberOf
}

type orderLine struct {
	SKU      string `avro:"sku"      json:"sku"`
	Quantity int32  `avro:"quantity" json:"quantity"`
	Cents    int64  `avro:"cents"    json:"cents"`
}

var avroOrder = avro.MustParse(orderSchema)

// order builds message n, partitioned by its customer. Its JSON has the workload's size; the
// same order is shorter in Avro.
func (w workload) order(n int64) *kgo.Record {
	o := order{ID: fmt.Sprintf("order-%013d", n), Customer: fmt.Sprint("cust-", n%customers), Placed: 1_750_000_000_000 + n, Ref: fmt.Sprint("B", n)}
	for i := range int64(5) {
		o.Lines = append(o.Lines, orderLine{fmt.Sprintf("sku-%08d", (n*7919+i*104729)%1e8), int32(1 + (n+i)%9), 100 + (n*31+i)%9000})
	}
	value, _ := json.Marshal(o) // cannot fail, nor can the encoders below
	o.Note = strings.Repeat("leave at the gate ", w.size/10)[:w.size-len(value)]
	if value, _ = json.Marshal(o); w.format == formatAvro {
		value, _ = avroOrder.AppendEncode([]byte{0, 0, 0, 0, 1}, &o)
	}
	key := []byte(o.Customer)
	return &kgo.Record{Key: key, Value: value, Partition: topics.Partition(key, 0, 0, partitions)}
}

// fixScope makes a filter take the scope from the topic and the key from /id. stop ends the
// registry of an Avro workload.
func (w workload) fixScope(config string) (env []string, stop func(), err error) {
	text, err := os.ReadFile(config)
	if err != nil {
		return nil, nil, err
	}
	text = append(text, `flows: [{match: "*:*", extractors: [json], json_pointers: [/id]}]`...)
	env, err = []string{"DEDUP_TOPICS_SCOPE_FROM=topic"}, os.WriteFile(config, text, 0o600)
	if err != nil || w.format != formatAvro {
		return env, func() {}, err
	}
	registry := srfake.New()
	registry.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: orderSchema})
	return append(env, "DEDUP_SCHEMA_REGISTRY_URL="+registry.URL()), registry.Close, nil
}

// compareWithBase prints the filter's rate as a share of the base workload's, and fails
// below the workload's target.
func (w workload) compareWithBase(out io.Writer, base, results []laneResult) error {
	was, is := resultOf(base, filterLane), resultOf(results, filterLane)
	if w.target == 0 || was == nil || is == nil {
		return nil
	}
	share := median(is.rates()) / median(was.rates())
	fmt.Fprintf(out, "\n%.2f of the base workload; the target is %.1f\n", share, w.target)
	if share < w.target {
		return fmt.Errorf("workload %s reached %.2f of the base workload, below %.1f", w.name, share, w.target)
	}
	return nil
}
