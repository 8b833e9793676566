import { requireWellFormed } from "./text.js";
import type { Transaction } from "./transaction.js";

/** Orders the events of one entity, whatever order they arrive in. */
export interface Stamp {
  /** The producer's sequence number or timestamp. node-postgres returns a bigint column as a string. */
  version: number | bigint | string;
  /** The event's ID. It breaks ties, so that all receivers pick the same winner. */
  id: string;
}

/** A row of a table that has the columns `stamp_version bigint` and `stamp_id text`. */
export interface Row {
  /** A name, or schema and name. */
  table: string | string[];
  /** The columns of a unique constraint. */
  key: Record<string, unknown>;
  values?: Record<string, unknown>;
  stamp: Stamp;
}

/** Reports whether `incoming` supersedes `stored`. */
export function isNewer(incoming: Stamp, stored: Stamp): boolean {
  const [a, b] = [toVersion(incoming), toVersion(stored)];
  // PostgreSQL and Go compare bytes, which orders some characters unlike JavaScript's `>`.
  return a === b ? Buffer.compare(Buffer.from(incoming.id), Buffer.from(stored.id)) > 0 : a > b;
}

/** Writes the row unless the stored row's stamp is the same or newer, and reports whether it wrote. */
export async function upsertIfNewer(tx: Transaction, { table, key, values, stamp }: Row): Promise<boolean> {
  requireWellFormed({ key });
  const keys = Object.entries(key);
  if (table.length === 0 || keys.length === 0) throw new RangeError("the row needs a table and a key");
  const entries = [...keys, ...Object.entries({ ...values, stamp_version: String(toVersion(stamp)), stamp_id: stamp.id })];
  const columns = entries.map(([name]) => quote(name));
  const updates = columns.slice(keys.length).map((column) => `${column} = excluded.${column}`);
  const { rowCount } = await tx.query(
    `insert into ${[table].flat().map(quote).join(".")} as stored (${columns.join()}) values (${columns.map((_, i) => `$${String(i + 1)}`).join()})
    on conflict (${columns.slice(0, keys.length).join()}) do update set ${updates.join()}
    where ((excluded.stamp_version, excluded.stamp_id collate "C") > (stored.stamp_version, stored.stamp_id)) is not false`,
    entries.map(([, value]) => value),
  );
  return rowCount === 1;
}

function toVersion({ version, id }: Stamp): bigint {
  requireWellFormed({ id });
  if (typeof version === "number" ? !Number.isSafeInteger(version) : !/^-?\d+$/.test(String(version))) {
    throw new RangeError("version must be an integer; pass one of 2^53 or more as a bigint or string");
  }
  return BigInt(version);
}

function quote(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
