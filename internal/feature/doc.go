// Package feature is the layer of all that is offered around the filter: the split stage, the API and
// console, operator actions, audit, archive, purge, Avro, monitoring and a ledger in memory. The filter
// needs none of it for a verdict. It imports config, keys, the core and base.
//
// Read api/server.go first.
package feature
