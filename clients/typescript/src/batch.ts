import type { Delivery } from "./deadletter.js";
import { header, type Batch, type KafkaRecord } from "./kafka.js";
import { History } from "./worker.js";

/** Which records to handle. */
export interface Source {
  group: string;
  topics: string[];
  /** Returns the record for the handler, or nothing to skip it. */
  select(delivery: Delivery): Delivery | undefined;
  /** Reports whether the record is past the end of what to read. */
  beyond?(delivery: Delivery): boolean;
}

/**
 * Works through the client's batches. It never sleeps through a back-off: it goes on with the
 * batch's other keys, then pauses the partition and has it fetched again from the first
 * unfinished record. So rebalances and other partitions do not wait.
 */
export class Batches {
  /** By partition and identity, the records from the first unfinished one on. */
  readonly #histories = new Map<string, Map<string, History>>();

  constructor(
    private readonly source: Source,
    private readonly maxAttempts: number,
    /** Returns false if the runner is stopping. */
    private readonly advance: (delivery: Delivery, history: History) => Promise<boolean>,
  ) {}

  async handle(batch: Batch): Promise<void> {
    const { topic, partition, messages } = batch;
    const histories = this.#historiesOf(`${topic}/${String(partition)}`, messages[0]);
    const waiting = new Map<string, number>(); // record key to due time
    for (const record of messages) {
      const delivery = { ...record, topic, partition };
      const key = record.key?.toString("latin1") ?? "";
      if (!batch.running()) break;
      if (this.source.beyond?.(delivery)) {
        if (waiting.size === 0) batch.pause();
        break;
      }
      if (waiting.has(key)) continue;
      const selected = this.source.select(delivery);
      const history = histories.get(identity(record)) ?? new History(this.maxAttempts);
      histories.set(identity(record), history);
      if (selected && !history.finished) {
        if (history.dueAt <= performance.now() && !(await this.advance(selected, history))) break;
        if (!history.finished) waiting.set(key, history.dueAt);
      }
      if (waiting.size > 0) continue;
      histories.delete(identity(record));
      await batch.resolve(record.offset);
    }
    if (waiting.size === 0) return;
    const dueAt = [...waiting.values()].reduce((a, b) => Math.min(a, b));
    setTimeout(batch.pause(), Math.max(1, dueAt - performance.now())).unref();
  }

  /** Forgets a partition's records if its first unfinished one has changed, as after another owner's turn. */
  #historiesOf(partition: string, first: KafkaRecord): Map<string, History> {
    const known = this.#histories.get(partition);
    const histories = known?.has(identity(first)) ? known : new Map<string, History>();
    this.#histories.set(partition, histories);
    return histories;
  }
}

/** An offset alone can name another record after a topic is recreated. */
function identity(record: KafkaRecord): string {
  return [record.offset, record.timestamp, header(record, "dedup-id")?.toString("hex")].join("/");
}
