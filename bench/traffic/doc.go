// Package traffic is what the benchmarks send to a filter: numbered EDIFACT interchanges,
// the same in every run, of which about a tenth are resends.
package traffic
