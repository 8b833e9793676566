import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import { requireWellFormed } from "./text.js";
import { markAndHandle, withConnection, type Connection, type Pool } from "./transaction.js";

// The Go package inbox uses the same table. The statements run as one transaction, and the
// lock lets processes start together.
const schema = `
select pg_advisory_xact_lock(hashtext('dedup_inbox'));
create table if not exists dedup_inbox (
  consumer text not null,
  id text not null,
  handled_at timestamptz not null default now(),
  primary key (consumer, id)
);
create index if not exists dedup_inbox_by_age on dedup_inbox (consumer, handled_at)`;

// CREATE INDEX IF NOT EXISTS waits for every running handler, even if the index exists.
const migrated = `select from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where c.relname = 'dedup_inbox_by_age' and n.nspname = current_schema()`;

const purgeBatch = 5000;
const purge = `delete from dedup_inbox where ctid = any(array(
  select ctid from dedup_inbox where consumer = $1 and handled_at < now() - make_interval(secs => $2)
  order by handled_at limit $3))`;

export interface PurgeOptions {
  consumer: string;
  /** Must exceed the time for which any topic, dead letters included, can redeliver a message. */
  ageSeconds: number;
  /** Receives the running total. */
  progress?: (deleted: number) => void;
}

/** Applies each message's effect once. Use `new Inbox<PoolClient>(pool)` for node-postgres's full types. */
export class Inbox<C extends Connection = Connection> {
  constructor(private readonly pool: Pool<C>) {}

  /** Creates the table if it is missing. Otherwise it takes no lock. */
  async migrate(): Promise<void> {
    await withConnection(this.pool, async (connection) => {
      if ((await connection.query(migrated)).rowCount === 0) await connection.query(schema);
    });
  }

  /**
   * Commits the mark and the work of `handler` in one transaction; a failure rolls both back.
   * Returns false, without calling `handler`, if this consumer has handled `id` before.
   * Pass a Kafka header as bytes: `toString()` makes different invalid bytes equal.
   */
  async handle(consumer: string, id: string | Uint8Array | undefined, handler: (tx: C) => Promise<unknown>): Promise<boolean> {
    const outcome = await markAndHandle(this.pool, toName("consumer", consumer), toName("id", id), handler);
    if (typeof outcome !== "boolean") throw outcome.error;
    return outcome;
  }

  /** Deletes a consumer's old marks in batches and returns their number. */
  async purge({ consumer, ageSeconds, progress }: PurgeOptions): Promise<number> {
    if (!Number.isFinite(ageSeconds) || ageSeconds <= 0) throw new RangeError("ageSeconds must be a positive number");
    const values = [toName("consumer", consumer), ageSeconds, purgeBatch];
    for (let deleted = 0; ; ) {
      const { rowCount } = await withConnection(this.pool, (connection) => connection.query(purge, values));
      deleted += rowCount ?? 0;
      progress?.(deleted);
      if (rowCount !== purgeBatch) return deleted;
    }
  }
}

/** Returns a consumer name or ID as text, or throws a RangeError. */
export function toName(field: string, value: string | Uint8Array | undefined): string {
  if (value instanceof Uint8Array) {
    if (!isUtf8(value)) throw new RangeError(`${field} is not UTF-8`);
    value = Buffer.from(value).toString();
  }
  if (!value || Buffer.byteLength(value) > 255 || value.includes("\0")) throw new RangeError(`${field} must have 1 to 255 bytes, none of them NUL`);
  requireWellFormed({ [field]: value });
  return value;
}

const oidNamespace = Buffer.from("6ba7b8129dad11d180b400c04fd430c8", "hex");

/**
 * Derives a UUID for an outbound call that is the same on every delivery of a message, and
 * the same as in Go. `step` tells the calls of one handler apart.
 */
export function idempotencyKey(consumer: string, id: string, step: string): string {
  requireWellFormed({ step });
  const name = [toName("consumer", consumer), toName("id", id), step].join("\0");
  const uuid = createHash("sha1").update(oidNamespace).update(name).digest();
  uuid[6] = (uuid[6] & 0x0f) | 0x50; // version 5
  uuid[8] = (uuid[8] & 0x3f) | 0x80;
  return uuid.toString("hex", 0, 16).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
