package topics

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"dedupledger/ledger"
)

// RecordAddress identifies a record as topic/partition/offset. Topic is the topic
// ID as text if the name is unknown or too long for the headers.
type RecordAddress struct {
	Topic     string
	Partition int32
	Offset    int64
}

// String is topic/partition/offset.
func (p RecordAddress) String() string { return string(p.append(nil)) }

func (p RecordAddress) append(b []byte) []byte {
	b = append(b, p.Topic...)
	b = append(b, '/')
	b = strconv.AppendInt(b, int64(p.Partition), 10)
	b = append(b, '/')
	return strconv.AppendInt(b, p.Offset, 10)
}

// In reports whether the record is in the topic with that name or ID.
func (p RecordAddress) In(name string, id ledger.TopicID) bool {
	return p.Topic == name || p.Topic == id.String()
}

// Succeeds reports whether name can be a recreated or mirrored copy of the topic old.
// By default MirrorMaker 2 puts the source cluster's name and a dot in front.
func Succeeds(name, old string) bool { return name == old || strings.HasSuffix(name, "."+old) }

// ParseRecordAddress accepts only the format of String, so each address has one
// spelling.
func ParseRecordAddress(text string) (RecordAddress, error) {
	topic, rest, ok1 := strings.Cut(text, "/")
	partition, offset, ok2 := strings.Cut(rest, "/")
	p, ok3 := parseNumber(partition, math.MaxInt32)
	o, ok4 := parseNumber(offset, math.MaxInt64)
	if !ok1 || !ok2 || !ok3 || !ok4 || !validName(topic) {
		return RecordAddress{}, fmt.Errorf("record address %.300q: expected topic/partition/offset", text)
	}
	return RecordAddress{Topic: topic, Partition: int32(p), Offset: o}, nil //nolint:gosec // bounded above
}

// parseNumber reads a decimal number from 0 to limit without sign or leading
// zeros.
func parseNumber(text string, limit int64) (int64, bool) {
	if text == "" {
		return 0, false
	}
	hasSign := text[0] < '0'
	hasLeadingZero := len(text) > 1 && text[0] == '0'
	if hasSign || hasLeadingZero { // which ParseInt allows
		return 0, false
	}
	n, err := strconv.ParseInt(text, 10, 64)
	return n, err == nil && n <= limit
}

// validName reports whether Kafka takes the text as a topic's name:
// [a-zA-Z0-9._-], 1 to 249 characters, not "." or "..".
func validName(name string) bool {
	return name != "" && len(name) <= maxTopicName && name != "." && name != ".." && nameText(name)
}

// nameText reports whether text uses only the characters allowed in topic names
// and scopes.
func nameText(text string) bool {
	for i := range len(text) {
		if !scopeByte(text[i]) {
			return false
		}
	}
	return true
}
