// What the runner needs of a Kafka client. confluent.ts provides it.

export type RecordHeaders = Record<string, Buffer | string | (Buffer | string)[] | undefined>;

export interface KafkaRecord {
  offset: string;
  /** Unix milliseconds. */
  timestamp: string;
  key: Buffer | null;
  value: Buffer | null;
  headers?: RecordHeaders;
}

export type Letter = Pick<KafkaRecord, "key" | "value" | "headers">;

/** Records of one partition. Those that are not resolved come again. */
export interface Batch {
  topic: string;
  partition: number;
  messages: KafkaRecord[];
  /** Turns false when the client needs the batch to end. */
  running(): boolean;
  /** Lets the client commit the records up to this one. */
  resolve(offset: string): Promise<void> | void;
  /** Stops fetching the partition until the result is called. */
  pause(): () => void;
}

export interface Client {
  connect(): Promise<void>;
  disconnect(): Promise<void>;
}

export interface Admin extends Client {
  listTopics(): Promise<string[]>;
  fetchTopicOffsets(topic: string): Promise<{ partition: number; low: string; high: string }[]>;
  fetchOffsets(query: { groupId: string; topics: string[] }): Promise<{ partitions: { partition: number; offset: string }[] }[]>;
}

export type Logger = Record<"error" | "warn" | "info" | "debug", (message: string, fields?: object) => void>;

export interface Producer extends Client {
  /** Compresses, because the record may have fitted its own topic only that way. */
  send(topic: string, letter: Letter): Promise<unknown>;
  isRetriable(error: unknown): boolean;
  logger(): Logger;
}

/** A group member that reads committed records, from the beginning if the group is new. */
export interface Subscription {
  group: string;
  topics: string[];
  workers: number;
  /** The user's settings for the client's consumer. */
  config: object;
  handle(batch: Batch): Promise<void>;
}

export interface Driver {
  admin(): Admin;
  producer(): Producer;
  /** The client consumes while it is connected. */
  consumer(subscription: Subscription): Client;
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
