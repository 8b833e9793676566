import type { ConfluentKafka } from "./confluent.js";
import type { Delivery } from "./deadletter.js";
import type { Facts } from "./facts.js";
import { toName } from "./inbox.js";
import type { Connection, Pool } from "./transaction.js";

/** A record and its dedup-id. */
export interface Message extends Delivery {
  id: string;
  /** What the record is. The runner always sets it. */
  facts?: Facts;
}

/** Writes a message's effect to `tx`. `signal` aborts when the attempt times out. */
export type Handler<C> = (tx: C, message: Message, signal: AbortSignal) => Promise<unknown>;

/** Records by result. */
export interface Counts {
  handled: number;
  duplicate: number;
  dead: number;
}

export interface RunnerOptions<C extends Connection = Connection> {
  pool: Pool<C>;
  /** A `KafkaJS.Kafka` of @confluentinc/kafka-javascript. Its logger receives the runner's log. */
  kafka: ConfluentKafka;
  /** Names the marks and the consumer group. A new name handles everything again. */
  consumer: string;
  topics: string[];
  /** Must exist, and accept records 1 KiB larger than `topics` do. */
  deadLetterTopic: string;
  /** How many partitions are handled at once. Default 4. */
  workers?: number;
  /** The number of failures that make a dead letter while other records succeed. Default 5. */
  maxAttempts?: number;
  /**
   * How long the runner retries while no record succeeds. After it, each record of that run of
   * failures gets `maxAttempts`. A handler that throws `UnavailableError` is retried without
   * limit. Default 300 times `minBackoffMs`, which is a minute.
   */
  patienceMs?: number;
  /** The wait after a failure doubles from this. Default 200. */
  minBackoffMs?: number;
  /** Default 10,000. */
  maxBackoffMs?: number;
  /** Rolls an attempt back. Keep it below the group's rebalance timeout. Default 30,000. */
  timeoutMs?: number;
  /** More settings for `kafka.consumer()`, such as `"session.timeout.ms"`. */
  consumerConfig?: object;
}

export type Settings<C extends Connection> = Required<RunnerOptions<C>>;

export function toSettings<C extends Connection>(options: RunnerOptions<C>): Settings<C> {
  const { workers = 4, maxAttempts = 5, minBackoffMs = 200, maxBackoffMs = 10_000, timeoutMs = 30_000, consumerConfig = {} } = options;
  const numbers = { workers, maxAttempts, minBackoffMs, maxBackoffMs, timeoutMs, patienceMs: options.patienceMs ?? 300 * minBackoffMs };
  for (const [name, value] of Object.entries(numbers)) {
    if (!Number.isInteger(value) || value < 1 || value >= 2 ** 31) throw new RangeError(`${name} must be a positive integer below 2^31`);
  }
  if (!options.topics?.length || !options.deadLetterTopic) throw new RangeError("a runner needs topics and deadLetterTopic");
  if (options.topics.includes(options.deadLetterTopic)) throw new RangeError("deadLetterTopic must not be one of topics");
  return { ...options, ...numbers, consumerConfig, consumer: toName("consumer", options.consumer) };
}
