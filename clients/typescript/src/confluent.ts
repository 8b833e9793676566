import type { Admin, Batch, Client, Driver, Letter, Logger, Subscription } from "./kafka.js";

/** The argument of eachBatch. */
interface Payload {
  batch: Pick<Batch, "topic" | "partition" | "messages">;
  resolveOffset(offset: string): void;
  pause(): () => void;
  isStale(): boolean;
}

/** The parts of `KafkaJS.Kafka` in @confluentinc/kafka-javascript that the runner uses, so that the package does not depend on it. */
export interface ConfluentKafka {
  consumer(config: object): Client & {
    subscribe(subscription: { topics: string[] }): Promise<void>;
    run(config: { eachBatchAutoResolve: boolean; partitionsConsumedConcurrently: number; eachBatch(payload: Payload): Promise<void> }): Promise<void>;
  };
  producer(config: object): Client & {
    send(batch: { topic: string; messages: Letter[] }): Promise<unknown>;
    logger(): Logger;
  };
  admin(): Admin;
}

// The settings have librdkafka's names, which take precedence over a kafkaJS block.
const producerConfig = {
  "allow.auto.create.topics": false,
  acks: -1,
  "compression.codec": "gzip",
  "message.max.bytes": 64 << 20, // leaves the limit to the dead-letter topic
  "batch.num.messages": 1, // together, letters could exceed that limit
  retries: 2 ** 31 - 1, // so that every passing fault ends as a timeout
  "message.timeout.ms": 30_000,
};

// MSG_TIMED_OUT, and the three errors of a topic that is being recreated.
const retriableCodes: unknown[] = [-192, -190, -188, 3];

// Reads ahead by about as much as the Go runner.
const consumerDefaults = { "queued.min.messages": 2000, "fetch.queue.backoff.ms": 10, "auto.commit.interval.ms": 100 };

const consumerConfig = {
  "isolation.level": "read_committed",
  "auto.offset.reset": "earliest",
  "allow.auto.create.topics": false,
  "enable.auto.commit": true, // of resolved offsets only
  // With a limit, a record that keeps failing can come alone each time and hide the keys behind it.
  "js.consumer.max.batch.size": -1,
};

// The client notices a rebalance, and fetches for other partitions, only between batches.
const batchMs = 5000;

export function confluentDriver(kafka: ConfluentKafka): Driver {
  return {
    admin: () => kafka.admin(),
    consumer: (subscription) => newConsumer(kafka, subscription),
    producer() {
      const producer = kafka.producer(producerConfig);
      return {
        connect: () => producer.connect(),
        disconnect: () => producer.disconnect(),
        send: (topic, letter) => producer.send({ topic, messages: [letter] }),
        isRetriable: (error) => retriableCodes.includes((error as { code?: unknown }).code),
        logger: () => producer.logger(),
      };
    },
  };
}

function newConsumer(kafka: ConfluentKafka, { group, topics, workers, config, handle }: Subscription): Client {
  const consumer = kafka.consumer({ ...consumerDefaults, ...config, ...consumerConfig, "group.id": group });
  let closed = false;
  const eachBatch = (payload: Payload): Promise<void> => {
    const deadline = performance.now() + batchMs;
    let overdue = false;
    return handle({
      ...payload.batch,
      running: () => !overdue && !payload.isStale(),
      resolve(offset) {
        payload.resolveOffset(offset);
        // Checked only after progress, or a record that fails slowly would keep the other keys from their turn.
        overdue = performance.now() > deadline;
      },
      pause() {
        const resume = payload.pause();
        return () => closed || resume(); // it throws after a disconnect
      },
    });
  };
  return {
    async connect() {
      await consumer.connect();
      await consumer.subscribe({ topics });
      await consumer.run({ eachBatchAutoResolve: false, partitionsConsumedConcurrently: workers, eachBatch });
    },
    disconnect() {
      closed = true;
      return consumer.disconnect();
    },
  };
}
