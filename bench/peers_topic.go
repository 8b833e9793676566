package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"dedupledger/internal/dev/rig"
	"dedupledger/topics"
)

// Value formats of a topic with a fixed scope. The peers do not run such workloads.
const (
	formatJSON = "JSON"
	formatAvro = "Avro"

	formatDebezium = "Debezium"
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
func (w workload) order(n int64, customer string) *kgo.Record {
	o := order{ID: fmt.Sprintf("order-%013d", n), Customer: customer, Placed: 1_750_000_000_000 + n, Ref: fmt.Sprint("B", n)}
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

// tenantsOrder builds message n of a listed topic. Its record key, a header and a field all name
// its tenant, so that builds which read different ones give the same verdicts.
func (w workload) tenantsOrder(n int64) *kgo.Record {
	tenant := fmt.Sprint("cust-", n%w.scopes)
	r := w.order(n, tenant)
	r.Key = []byte(tenant + ":orders")
	r.Partition = topics.Partition(r.Key, 0, 0, partitions)
	r.Headers = []kgo.RecordHeader{{Key: "tenant-id", Value: []byte(tenant)}}
	return r
}

// change builds message n as an update of a PostgreSQL row, without a schema. Its note gives
// it the workload's size.
func (w workload) change(n int64) *kgo.Record {
	const envelope = `{"before":null,"source":{"version":"3.7.1.Final","connector":"postgresql","name":"shop","ts_ms":%[1]d,"snapshot":"false",` +
		`"db":"shop","sequence":"[\"%[2]d\",\"%[2]d\"]","ts_us":%[1]d000,"ts_ns":%[1]d000000,"schema":"public","table":"orders","txId":%[3]d,"lsn":%[2]d,` +
		`"xmin":null},"transaction":null,"op":"u","ts_ms":%[1]d,"ts_us":%[1]d000,"ts_ns":%[1]d000000,"after":{"id":%[4]d,"note":"%[5]s","ref":"B%[6]d"}}`
	build := func(note string) []byte {
		return fmt.Appendf(nil, envelope, 1_750_000_000_000+n, 24_000_000+200*n, 700+n, n%customers, note, n)
	}
	key := fmt.Appendf(nil, `{"id":%d}`, n%customers)
	value := build(strings.Repeat("leave at the gate ", w.size/10)[:w.size-len(build(""))])
	return &kgo.Record{Key: key, Value: value, Partition: topics.Partition(key, 0, 0, partitions)}
}

// restarted gives a change a later processing time, as a restarted connector does.
func restarted(change []byte) []byte {
	return bytes.Replace(change, []byte(`"op":"u","ts_ms":175`), []byte(`"op":"u","ts_ms":176`), 1)
}

// configure adds the workload's rule to a filter's configuration. stop ends the registry of
// an Avro workload.
func (w workload) configure(h *rig.Hub) (env []string, stop func(), err error) {
	rule := "extractors: [json], json_pointers: [/id]"
	env = []string{"DEDUP_TOPICS_SCOPE_FROM=topic"}
	switch w.format {
	case formatDebezium:
		rule = "extractors: [debezium]"
	case "":
		return nil, func() {}, nil
	}
	if w.recordClock {
		rule += ", window_clock: record"
	}

	err = h.WriteRules(`flows: [{match: "*:*", ` + rule + `}]`)
	if err != nil || w.format != formatAvro {
		return env, func() {}, err
	}
	registry := srfake.New()
	registry.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: orderSchema})
	return append(env, "DEDUP_SCHEMA_REGISTRY_URL="+registry.URL()), registry.Close, nil
}
