import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Batches, type Source } from "./batch.js";
import { confluentDriver } from "./confluent.js";
import { fromDeadLetter } from "./deadletter.js";
import { connected, type Admin, type Driver } from "./kafka.js";
import { toSettings, type Counts, type Handler, type RunnerOptions, type Settings } from "./options.js";
import type { Connection } from "./transaction.js";
import { Worker } from "./worker.js";

/** Handles the committed records of Kafka topics through the inbox, in order per record key. */
export class KafkaRunner<C extends Connection = Connection> {
  /** The totals of `run`, for your metrics. Alert when `dead` grows. */
  readonly counts: Counts = { handled: 0, duplicate: 0, dead: 0 };
  readonly #settings: Settings<C>;
  readonly #driver: Driver;

  constructor(options: RunnerOptions<C>, private readonly handler: Handler<C>) {
    this.#settings = toSettings(options);
    this.#driver = confluentDriver(options.kafka);
  }

  /**
   * Consumes until `signal` aborts, lets running handlers end and commits what is finished.
   * It waits out a database outage. It rejects if a topic or the table is missing, or if
   * Kafka refuses a dead letter.
   */
  async run(signal?: AbortSignal): Promise<void> {
    const { consumer, topics, deadLetterTopic } = this.#settings;
    await connected(this.#driver.admin(), (admin) => requireTopics(admin, [...topics, deadLetterTopic]));
    const source: Source = { group: consumer, topics, select: (delivery) => delivery };
    await this.#consume(this.#settings, source, this.counts, signal, async (stop) => stop.aborted || once(stop, "abort"));
  }

  /**
   * Passes this consumer's dead letters to the handler again, up to the topic's current end.
   * Those that still fail are appended for the next call. It keeps its position in the group
   * "CONSUMER.retry" and may run beside `run`.
   */
  async retryDeadLetters(signal?: AbortSignal): Promise<Counts> {
    const { consumer, deadLetterTopic: topic } = this.#settings;
    const counts = { handled: 0, duplicate: 0, dead: 0 };
    await connected(this.#driver.admin(), async (admin) => {
      await requireTopics(admin, [topic]);
      const filled = (await admin.fetchTopicOffsets(topic)).filter(({ low, high }) => low !== high);
      const ends = new Map(filled.map(({ partition, high }) => [partition, BigInt(high)]));
      const source: Source = {
        group: `${consumer}.retry`,
        topics: [topic],
        select: (letter) => fromDeadLetter(letter, consumer),
        beyond: ({ partition, offset }) => BigInt(offset) >= (ends.get(partition) ?? 0n),
      };
      // These records have failed before, so failures in a row are no sign of an outage.
      await this.#consume({ ...this.#settings, patienceMs: 0 }, source, counts, signal, async (stop) => {
        while (!stop.aborted && !(await hasReached(admin, source, ends))) await sleep(200);
      });
    });
    signal?.throwIfAborted();
    return counts;
  }

  /** Consumes until `wait` returns, which it must once its signal aborts. */
  async #consume(settings: Settings<C>, source: Source, counts: Counts, signal: AbortSignal | undefined, wait: (stop: AbortSignal) => Promise<unknown>): Promise<void> {
    const { consumerConfig: config, workers, maxAttempts } = settings;
    const failed = new AbortController();
    const fail = (error: unknown): void => failed.abort(error);
    const stop = AbortSignal.any(signal ? [signal, failed.signal] : [failed.signal]);
    await connected(this.#driver.producer(), async (producer) => {
      const worker = new Worker(settings, this.handler, producer, counts);
      const batches = new Batches(source, maxAttempts, async (delivery, history) => {
        // The client would retry an error that is thrown to it.
        if (!stop.aborted) await worker.advance(delivery, history).catch(fail);
        return history.finished || !stop.aborted;
      });
      const { group, topics } = source;
      await connected(this.#driver.consumer({ group, topics, workers, config, handle: (batch) => batches.handle(batch) }), () => wait(stop));
    });
    failed.signal.throwIfAborted();
  }
}

async function requireTopics(admin: Admin, topics: string[]): Promise<void> {
  const existing = await admin.listTopics();
  const missing = topics.filter((topic) => !existing.includes(topic));
  if (missing.length > 0) throw new Error(`these topics do not exist or may not be described: ${missing.join(", ")}`);
}

async function hasReached(admin: Admin, { group, topics }: Source, ends: Map<number, bigint>): Promise<boolean> {
  const committed = (await admin.fetchOffsets({ groupId: group, topics })).flatMap(({ partitions }) => partitions);
  return [...ends].every(([partition, end]) => committed.some((at) => at.partition === partition && BigInt(at.offset) >= end));
}
