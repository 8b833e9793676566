// Package hot caches live ledger rows in Redis or a compatible server. A missing,
// stale or corrupt entry never changes a verdict of the Kafka filter. For API flows
// with durability: fast, Redis also decides NEW, so losing its data can admit a duplicate.
//
// # Format 1
//
// One Redis string per ledger key:
//
//	<prefix><ledger id>:<22 characters>
//
// The 22 characters are the unpadded base64url (RFC 4648 §5) of the first 16
// bytes of SHA-256(ledger scope ‖ 0 ‖ key). Hashing keeps partner-supplied bytes out of
// the key, above all braces: in Redis Cluster the first {…} of a key chooses its
// slot, so a partner could put every message on one node. Every key has a TTL.
//
// With several addresses or Config.Cluster a hash tag follows, {00} to {ff}: the lowest byte of the
// CRC-32 of the 22 characters.
//
// The value has 88 bytes, integers big endian:
//
//	 0  1  version of the format: 1
//	 1  1  flags: bit 0 set in a tombstone (the row was closed before it expired),
//	       bit 1 set when the row also has a hash of a canonical mode,
//	       bit 2 set when the key has no earlier row
//	 2  1  reserved: 0
//	 3  1  ingress: 1 kafka, 2 api, 3 import
//	 4  8  first seen, microseconds since 1970 UTC, PostgreSQL's clock
//	12 32  origin. kafka: topic id 16, partition 4, leader epoch 4, offset 8;
//	       api: the row's dedup-id 16, first 16 bytes of SHA-256(client ‖ 0 ‖ attempt);
//	       import: SHA-256(client ‖ 0 ‖ attempt)
//	44  8  expires, microseconds since 1970 UTC, PostgreSQL's clock
//	52  4  duplicates so far, at most 4294967295
//	56 32  SHA-256 of the first payload
//
// Bytes 3 to 43 name a row among all rows of its key. Any other length or
// version is foreign: it is read as absent and overwritten. A later version
// takes another first byte.
//
// # Format 2
//
// With Config.Compact, a Kafka record outside entry: both gets a smaller entry. No API
// verdict depends on such an entry.
// The key is <prefix><22 characters>, from the same 16 bytes XOR the ledger id, without a
// hash tag. The value has 44 bytes:
//
//	 0  1  version of the format: 2
//	 1  1  flags: bit 0 set in a tombstone
//	 2  2  partition
//	 4  8  first seen
//	12 16  topic id
//	28  4  window in seconds
//	32 12  leader epoch 4, offset 8
//
// An entry that does not fit uses format 1, and a tombstone uses both. Readers of both keys
// take the later row, or the tombstone of the same row. A write reports a mismatch only with
// an entry of its own format.
//
// # Attempts
//
// An API row with duplicates that name their attempt has a list under its format 2 key and "+":
// first seen, then 8 bytes of each attempt's hash.
//
// # Partitions
//
// <prefix><ledger id>:partitions lists the raw partitions that may have entries: for each, topic
// id 16, partition 4. Running filters renew it, with the longest TTL that an entry can have.
//
// # Writes
//
// An entry is written only after its row is committed, with the rest of the row's
// window as its TTL. A new row uses SET NX. If the key is taken,
// a script checks atomically that it replaces neither an entry
// first seen later nor its own row's tombstone. A value first seen more than an hour
// ahead of PostgreSQL's clock is foreign.
//
// # Reservations and the queue
//
// With durability: fast a free key gets a reservation: the 88 bytes of its future entry,
// then ledger scope, key, tenant:flow, source service, client and attempt, each preceded
// by a NUL. The same value is appended to the stream <prefix><ledger id>:fast (in a
// Cluster, the one with the key's tag), whose consumer group is "drain". A key left for
// PostgreSQL to decide holds the word "reserved". Only Reserve understands these two forms,
// so any cache entry replaces them. They and all non-Kafka entries outlive the window
// and the last reservation attempt by a minute.
package hot
