/** A node-postgres client on which the caller has run BEGIN. */
export interface Transaction {
  query(text: string, values?: unknown[]): Promise<{ command: string; rowCount: number | null; rows: unknown[] }>;
}

/** The part of node-postgres's PoolClient that the inbox uses. */
export interface Connection extends Transaction {
  release(destroy?: boolean): void;
  on(event: "error", listener: () => void): unknown;
  off(event: "error", listener: () => void): unknown;
}

export interface Pool<C extends Connection = Connection> {
  connect(): Promise<C>;
}

/** The handler ran COMMIT or ROLLBACK. What it committed stays. */
export class TransactionEndedError extends Error {
  override name = "TransactionEndedError";

  constructor(cause: unknown) {
    super("the handler ended the transaction", { cause });
  }
}

/** What failed. `ended` is set if the handler ran COMMIT or ROLLBACK. */
export interface Failure {
  step: "mark" | "handler" | "commit";
  error: unknown;
  connectionLost?: boolean;
  ended?: boolean;
}

export function sqlState(error: unknown): unknown {
  return (error as { code?: unknown } | null)?.code;
}

/** Lends a connection to `use`. It is destroyed if it breaks or `use` calls `discard`. */
export async function withConnection<C extends Connection, T>(pool: Pool<C>, use: (connection: C, discard: () => void) => Promise<T>): Promise<T> {
  const connection = await pool.connect();
  let broken = false;
  const discard = (): void => {
    broken = true;
  };
  connection.on("error", discard); // without a listener, a lost connection ends the process
  try {
    return await use(connection, discard);
  } finally {
    connection.release(broken);
    connection.off("error", discard);
  }
}

/**
 * Commits a mark with the handler's work. It returns whether the handler ran, or what failed.
 * `signal` closes the connection, so that a handler that goes on cannot commit.
 */
export async function markAndHandle<C extends Connection>(
  pool: Pool<C>, consumer: string, id: string, handler: (tx: C) => Promise<unknown>, signal?: AbortSignal,
): Promise<boolean | Failure> {
  let step: Failure["step"] = "mark";
  const transact = async (tx: C): Promise<boolean> => {
    // If the handler ends the transaction, COMMIT only warns, but releasing the savepoint fails.
    await tx.query("begin; savepoint dedup_inbox");
    const mark = await tx.query("insert into dedup_inbox (consumer, id) values ($1, $2) on conflict do nothing", [consumer, id]);
    if (mark.rowCount !== 0) {
      step = "handler";
      await handler(tx);
      step = "commit";
    }
    signal?.throwIfAborted();
    await tx.query("release savepoint dedup_inbox; commit");
    return mark.rowCount !== 0;
  };
  const attempt = withConnection(pool, async (tx, discard): Promise<boolean | Failure> => {
    try {
      signal?.throwIfAborted();
      return await unlessAborted(transact(tx), signal);
    } catch (error) {
      const failure = signal?.aborted ? { step, error } : await rollBack(tx, { step, error });
      if (signal?.aborted || failure.connectionLost) discard();
      return failure;
    }
  });
  return unlessAborted(attempt, signal).catch((error: unknown) => ({ step, error }));
}

/** Rolls back, and adds to the failure what that reveals. */
async function rollBack(tx: Transaction, failure: Failure): Promise<Failure> {
  const undo = failure.step === "handler" ? await tx.query("rollback to savepoint dedup_inbox").catch((error: unknown) => error) : failure.error;
  const ended = sqlState(undo) === "25P01" || sqlState(undo) === "3B001";
  const connectionLost = await tx.query("rollback").then(() => false, () => true);
  const error = ended && failure.step === "commit" ? new TransactionEndedError(failure.error) : failure.error;
  return { step: failure.step, error, ended, connectionLost };
}

function unlessAborted<T>(work: Promise<T>, signal?: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    signal?.addEventListener("abort", () => reject(signal.reason));
    work.then(resolve, reject);
  });
}
