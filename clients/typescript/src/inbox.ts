/** The part of node-postgres's PoolClient that the inbox uses. */
export interface Connection {
  query(text: string, values?: unknown[]): Promise<{ command: string; rowCount: number | null; rows: unknown[] }>;
  release(destroy?: boolean): void;
  on(event: "error", listener: () => void): unknown;
  off(event: "error", listener: () => void): unknown;
}

// The Go package inbox uses the same table. The lock lets processes start together.
const schema = `
select pg_advisory_xact_lock(hashtext('dedup_inbox'));
create table if not exists dedup_inbox (
  consumer text not null,
  id text not null,
  handled_at timestamptz not null default now(),
  primary key (consumer, id)
);
create index if not exists dedup_inbox_by_age on dedup_inbox (consumer, handled_at)`;

/** Applies each message's effect once. Use `new Inbox<PoolClient>(pool)` for node-postgres's full types. */
export class Inbox<C extends Connection = Connection> {
  constructor(private readonly pool: { connect(): Promise<C> }) {}

  /** Creates the table if it is missing. */
  async migrate(): Promise<void> {
    await this.#transaction((tx) => tx.query(schema));
  }

  /**
   * Commits the mark and the work of `handler` in one transaction; a failure rolls both back.
   * Returns false, without calling `handler`, if this consumer has handled `id` before.
   */
  async handle(consumer: string, id: string | undefined, handler: (tx: C) => Promise<unknown>): Promise<boolean> {
    for (const [name, value] of Object.entries({ consumer, id })) {
      if (!value || Buffer.byteLength(value) > 255) throw new RangeError(`${name} must have 1 to 255 bytes`);
    }
    return this.#transaction(async (tx) => {
      const mark = await tx.query("insert into dedup_inbox (consumer, id) values ($1, $2) on conflict do nothing", [consumer, id]);
      if (mark.rowCount === 0) return false;
      await handler(tx);
      return true;
    });
  }

  async #transaction<T>(work: (tx: C) => Promise<T>): Promise<T> {
    const tx = await this.pool.connect();
    let broken = false;
    const markBroken = (): void => {
      broken = true;
    };
    tx.on("error", markBroken); // without a listener, a lost connection ends the process
    try {
      await tx.query("begin");
      const result = await work(tx);
      // PostgreSQL answers ROLLBACK, not an error, if the handler caught a failed statement.
      if ((await tx.query("commit")).command !== "COMMIT") throw new Error("a statement failed, so the transaction was rolled back");
      return result;
    } catch (error) {
      await tx.query("rollback").catch(markBroken);
      throw error;
    } finally {
      tx.release(broken);
      tx.off("error", markBroken);
    }
  }
}
