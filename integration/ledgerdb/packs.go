package ledgerdb

// UnpackSQL turns every pack into rows of dedup_sighting. A test runs it before it updates or
// deletes events there, because the size of a chunk decides whether a resend is packed.
const UnpackSQL = `
select dedup_unpack(origin_topic, origin_partition, origin_epoch, origin_offset)
from (select origin_topic, origin_partition, origin_epoch, origin_offset from dedup_event
      except select origin_topic, origin_partition, origin_epoch, origin_offset from dedup_sighting) packed`

// NeverPackSQL makes a ledger store every further event as a row.
const NeverPackSQL = `
create or replace function dedup_least_packed() returns integer language sql immutable as 'select 1000000'`
