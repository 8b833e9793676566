import { deprecate } from "node:util";
import type { Admin, BatchPayload, Client, Driver, Letter, Logger, Subscription } from "./kafka.js";

const gzip = 1;
const heartbeatIntervalMs = 250; // kafkajs skips those that are not due

interface Payload extends BatchPayload {
  commitOffsetsIfNecessary(): Promise<void>;
  heartbeat(): Promise<void>;
  isRunning(): boolean;
}

/** The parts of kafkajs's `Kafka` that the runner uses, so that the package does not depend on it. */
export interface KafkaJs {
  consumer(config: { groupId: string; readUncommitted: boolean; allowAutoTopicCreation: boolean; maxWaitTimeInMs: number }): Client & {
    subscribe(subscription: { topics: string[]; fromBeginning: boolean }): Promise<void>;
    run(config: {
      eachBatchAutoResolve: boolean;
      autoCommitInterval: number;
      partitionsConsumedConcurrently: number;
      eachBatch(payload: Payload): Promise<void>;
    }): Promise<void>;
    on(event: "consumer.crash", listener: (event: { payload: { error: Error; restart: boolean } }) => void): unknown;
  };
  producer(config: { allowAutoTopicCreation: boolean }): Client & {
    send(batch: { topic: string; compression: number; messages: Letter[] }): Promise<unknown>;
  };
  admin(): Admin;
  logger(): Logger;
}

export const kafkaJsDriver = deprecate(
  (kafka: KafkaJs): Driver => ({
    admin: () => kafka.admin(),
    consumer: (subscription) => newConsumer(kafka, subscription),
    producer() {
      const producer = kafka.producer({ allowAutoTopicCreation: false });
      return {
        connect: () => producer.connect(),
        disconnect: () => producer.disconnect(),
        send: (topic, letter) => producer.send({ topic, compression: gzip, messages: [letter] }),
        isRetriable,
        logger: () => kafka.logger(),
      };
    },
  }),
  "kafkajs delivers aborted records when transactions overlap, so a message can have two effects. Give KafkaRunner a Kafka of @confluentinc/kafka-javascript.",
  "DEDUP_KAFKAJS",
);

function newConsumer(kafka: KafkaJs, { group, topics, workers, config, handle, fail }: Subscription): Client {
  // A paused partition resumes only after the running fetch, which waits 5 seconds by default.
  const consumer = kafka.consumer({ maxWaitTimeInMs: 500, ...config, groupId: group, readUncommitted: false, allowAutoTopicCreation: false });
  consumer.on("consumer.crash", ({ payload }) => payload.restart || fail(payload.error));
  return {
    async connect() {
      await consumer.connect();
      await consumer.subscribe({ topics, fromBeginning: true });
      await consumer.run({
        eachBatchAutoResolve: false,
        autoCommitInterval: 100,
        partitionsConsumedConcurrently: workers,
        eachBatch: (payload) => withHeartbeats(payload, handle),
      });
    },
    disconnect: () => consumer.disconnect(),
  };
}

/** kafkajs sends no heartbeats of its own while a handler runs. One that fails announces a rebalance. */
async function withHeartbeats(payload: Payload, handle: Subscription["handle"]): Promise<void> {
  let interruption: unknown;
  const beats = setInterval(() => payload.heartbeat().catch((error: unknown) => (interruption = error)), heartbeatIntervalMs);
  await handle({
    ...payload.batch,
    running: () => payload.isRunning() && !interruption,
    pause: () => payload.pause(),
    resolve(offset) {
      payload.resolveOffset(offset);
      return payload.commitOffsetsIfNecessary();
    },
  }).finally(() => clearInterval(beats));
  if (interruption) throw interruption; // kafkajs commits the resolved offsets and joins again
}

/** kafkajs wraps a retriable error in one that is not, once its own retries are used up. */
function isRetriable(error: unknown): boolean {
  return error instanceof Error && ((error as { retriable?: boolean }).retriable === true || isRetriable(error.cause));
}
