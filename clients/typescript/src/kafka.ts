// The parts of kafkajs that the runner uses, so that the package does not depend on it.

export type RecordHeaders = Record<string, Buffer | string | (Buffer | string)[] | undefined>;

export interface KafkaRecord {
  offset: string;
  /** Unix milliseconds. */
  timestamp: string;
  key: Buffer | null;
  value: Buffer | null;
  headers?: RecordHeaders;
}

export interface BatchPayload {
  batch: { topic: string; partition: number; messages: KafkaRecord[] };
  resolveOffset(offset: string): void;
  commitOffsetsIfNecessary(): Promise<void>;
  heartbeat(): Promise<void>;
  pause(): () => void;
  isRunning(): boolean;
}

interface Client {
  connect(): Promise<void>;
  disconnect(): Promise<void>;
}

export interface Consumer extends Client {
  subscribe(subscription: { topics: string[]; fromBeginning: boolean }): Promise<void>;
  run(config: {
    eachBatchAutoResolve: boolean;
    autoCommitInterval: number;
    partitionsConsumedConcurrently: number;
    eachBatch(payload: BatchPayload): Promise<void>;
  }): Promise<void>;
  on(event: "consumer.crash", listener: (event: { payload: { error: Error; restart: boolean } }) => void): unknown;
}

export interface Producer extends Client {
  send(batch: { topic: string; compression: number; messages: Pick<KafkaRecord, "key" | "value" | "headers">[] }): Promise<unknown>;
}

export interface Admin extends Client {
  listTopics(): Promise<string[]>;
  fetchTopicOffsets(topic: string): Promise<{ partition: number; low: string; high: string }[]>;
  fetchOffsets(query: { groupId: string; topics: string[] }): Promise<{ partitions: { partition: number; offset: string }[] }[]>;
}

export type Logger = Record<"error" | "warn" | "info" | "debug", (message: string, fields?: object) => void>;

export interface Kafka {
  consumer(config: { groupId: string; readUncommitted: boolean; allowAutoTopicCreation: boolean; maxWaitTimeInMs: number }): Consumer;
  producer(config: { allowAutoTopicCreation: boolean }): Producer;
  admin(): Admin;
  logger(): Logger;
}

/** Connects a client for the duration of `use`. */
export async function connected<C extends Client, T>(client: C, use: (client: C) => Promise<T>): Promise<T> {
  try {
    await client.connect();
    return await use(client);
  } finally {
    await client.disconnect();
  }
}

/** Returns the last value of a header. */
export function header({ headers }: KafkaRecord, name: string): Buffer | string | undefined {
  return [headers?.[name]].flat().at(-1) ?? undefined;
}
