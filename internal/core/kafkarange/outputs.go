package kafkarange

import "fmt"

// OutputsAfter returns the part of an output partition's log that follows an end offset
// stored in a position. If retention may have deleted outputs from that part, gone
// describes the loss.
func OutputsAfter(log Range, stored int64) (unread Range, gone string) {
	if stored > log.To {
		return log, "" // the topic was recreated
	}
	// A marker follows every committed output, so a log that grew by only one offset
	// had no further output.
	if stored < log.From && log.To > stored+1 {
		gone = fmt.Sprintf("%s/%d starts at %d, needed from %d", log.Topic, log.Partition, log.From, stored)
	}
	log.From = max(log.From, stored)
	return log, gone
}
