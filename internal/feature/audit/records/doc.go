// Package records reads committed Kafka records without a consumer group. Reader fetches one
// record by address or says why there is none. Tail shows the latest records of some topics
// and follows them.
package records
