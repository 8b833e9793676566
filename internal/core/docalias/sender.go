package docalias

import (
	"bytes"
	"cmp"
	"hash/fnv"
	"strconv"
	"strings"
)

// maxSender bounds the field of a sender.
const maxSender = 100

// AnonymousFeed starts the ID of a feed whose files have neither a sender nor a name, and no other feed's.
const AnonymousFeed = "00"

// SenderField encodes a sender's name like a key's field, so that 4098765000014:14 is the partner that
// its EDIFACT files name. A long name keeps its start, and a hash that tells it from others.
func SenderField(name []byte) string {
	name = bytes.Trim(name, "\" \t\r\n")
	if len(name) == 0 {
		return ""
	}

	start := string(name[:min(len(name), maxSender+1)])
	field := Field(strings.Split(start, ":")...)
	if len(field) <= maxSender {
		return field
	}

	sum := fnv.New64a() // a sender grants no right, so the hash need not resist forgery
	_, _ = sum.Write(name)
	hash := "..." + strconv.FormatUint(sum.Sum64(), 36)
	for len(field)+len(hash) > maxSender {
		start = strings.ToValidUTF8(start[:len(start)-1], "")
		field = Field(strings.Split(start, ":")...)
	}
	return field + hash
}

// Sender says where a file came from.
type Sender struct {
	Flow        string
	Name        string // as a key's field; "" if it is unknown
	TransportID string
}

// SenderOn returns the sender of a file that came on a scope, which is tenant:flow.
func SenderOn(scope, name, transportID string) Sender {
	_, flow, _ := strings.Cut(scope, ":")
	return Sender{Flow: flow, Name: cmp.Or(name, TransportSender(transportID)), TransportID: transportID}
}

// Differs reports whether two files are known to have different senders, like dedup_other_sender.
// A folder and an AS2 ID may name one partner, so across flows only the transports' senders count.
func (s Sender) Differs(other Sender) bool {
	transportsDiffer := differ(TransportSender(s.TransportID), TransportSender(other.TransportID))
	return differ(s.Name, other.Name) && (s.Flow == other.Flow || transportsDiffer)
}

func differ(a, b string) bool { return a != "" && b != "" && a != b }

// ID returns a text that the files of one sender share, like dedup_sender_id. It is "" without a name.
func (s Sender) ID() string {
	if s.Name == "" || s.Name == TransportSender(s.TransportID) {
		return s.Name
	}
	return s.Flow + "/" + s.Name
}
