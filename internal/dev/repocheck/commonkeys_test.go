package repocheck

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// commonKeys open the settings reference, in this order.
var commonKeys = strings.Fields(`
	kafka.brokers postgres.url redis.addrs topics.raw topics.scopes topics.clean topics.create.partitions topics.create.replication
	kafka.group kafka.tls.enabled kafka.tls.ca_file kafka.sasl.mechanism kafka.sasl.username kafka.sasl.password_file
	postgres.password_file redis.password_file schema_registry.url http.listen http.tokens_file log.level`)

// tuningKeys affect speed, memory or patience, but neither connections nor verdicts. One that
// ends in a dot stands for its section.
var tuningKeys = strings.Fields(`
	http.batch_limit http.call_timeout http.search_timeout
	kafka.connection_lifetime kafka.rebalance_timeout kafka.transaction_timeout kafka.session_timeout kafka.fetch_max kafka.fetch_budget kafka.compression
	processor.sessions processor.batch_records processor.chunk_records processor.batch_wait processor.split_interval processor.stall_exit processor.shutdown_grace
	redis.ttl_cap redis.timeout redis.circuit. redis.fast_queue postgres.pool. postgres.lock_timeout postgres.statement_timeout
	months.ahead months.prefix_index months.payload_index`)

func standsFor(name, path string) bool {
	return name == path || strings.HasSuffix(name, ".") && strings.HasPrefix(path, name)
}

func isTuning(path string) bool {
	return slices.ContainsFunc(tuningKeys, func(name string) bool { return standsFor(name, path) })
}

func TestCommonAndTuningKeysExist(t *testing.T) {
	t.Parallel()
	known := configurationKeys(t)
	require.Len(t, commonKeys, 20, "the page says how many they are")
	for _, name := range slices.Concat(commonKeys, tuningKeys) {
		require.True(t, slices.ContainsFunc(known, func(path string) bool { return standsFor(name, path) }), name)
	}
}
