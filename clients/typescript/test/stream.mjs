// One consumer's topics on real Kafka, for runner.test.mjs. A second client, kafkajs, sets them up and reads them.
import { randomUUID } from "node:crypto";
import { env } from "node:process";
import { after } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { KafkaJS } from "@confluentinc/kafka-javascript";
import { Inbox, KafkaRunner } from "dedup-ledger-client";
import kafkajs from "kafkajs";
import pg from "pg";

export const pool = new pg.Pool({ connectionString: env.DATABASE_URL, max: 5 });
pool.on("error", () => {});
await new Inbox(pool).migrate();
await pool.query("create table effect (n serial, consumer text, value text)");

export const confluent = new KafkaJS.Kafka({ kafkaJS: { brokers: env.BROKERS.split(","), logLevel: KafkaJS.logLevel.NOTHING } });
const kafka = new kafkajs.Kafka({ brokers: env.BROKERS.split(","), logLevel: kafkajs.logLevel.NOTHING, retry: { retries: 10 } });
const [admin, producer, created] = [kafka.admin(), kafka.producer(), []];
// The admin of kafkajs gives only the last stable offset, which an open transaction holds back.
const watermarks = confluent.admin();
await Promise.all([admin.connect(), watermarks.connect(), producer.connect()]);
after(async () => {
  await admin.deleteTopics({ topics: created });
  await Promise.all([admin.disconnect(), watermarks.disconnect(), producer.disconnect(), pool.end()]);
});

export async function until(what, done) {
  for (const deadline = Date.now() + 90_000; !(await done()); await sleep(20)) {
    if (Date.now() > deadline) throw new Error(`timed out waiting until ${what}`);
  }
}

export async function newStream(t, settings = {}) {
  const consumer = `ts-${randomUUID()}`;
  const [topic, deadLetterTopic] = [`${consumer}.in`, `${consumer}.dead`];
  const small = [{ name: "max.message.bytes", value: "2000" }];
  await admin.createTopics({ waitForLeaders: false, topics: [{ topic, numPartitions: 2 }, { topic: deadLetterTopic, numPartitions: 1, configEntries: small }] });
  created.push(topic, deadLetterTopic);
  // Tests cannot share this client: a metadata refresh fails on another test's new topic, or drops it from the cache.
  const ownAdmin = kafka.admin();
  await ownAdmin.connect();
  t.after(() => ownAdmin.disconnect());
  for (const name of [topic, deadLetterTopic]) await until("the topic has leaders", () => ownAdmin.fetchTopicOffsets(name).catch(() => false));
  // A new broker refuses this request until it has loaded the group's offsets.
  await until("the group has a coordinator", () => ownAdmin.fetchOffsets({ groupId: consumer, topics: [topic] }).catch(() => false));
  const options = {
    pool, consumer, topics: [topic], deadLetterTopic, maxAttempts: 2, minBackoffMs: 1, maxBackoffMs: 2,
    kafka: confluent, consumerConfig: { "fetch.wait.max.ms": 20, "heartbeat.interval.ms": 100 }, ...settings,
  };
  const stream = {
    topic,
    /** Each record is [key, id, partition]. */
    produce: (records, through = producer) =>
      through.send({ topic, messages: records.map(([key, id, partition = 0]) => ({ key, value: id ?? null, partition, headers: id ? { "dedup-id": id } : {} })) }),
    /** Returns a producer of the filter's kind: transactional, with LZ4. */
    async transactional() {
      const client = confluent.producer({ "transactional.id": randomUUID(), "compression.codec": "lz4" });
      await client.connect();
      t.after(() => client.disconnect());
      return client;
    },
    /** Commits or aborts, and waits for the marker in partition 0, which Kafka writes after it has answered. */
    async end(transaction, how) {
      const logEnd = async () => {
        const offsets = await watermarks.fetchTopicOffsets(topic, { isolationLevel: KafkaJS.IsolationLevel.READ_UNCOMMITTED, timeout: 90_000 });
        return Number(offsets.find(({ partition }) => partition === 0).high);
      };
      const before = await logEnd();
      await transaction[how]();
      await until("the marker is written", async () => (await logEnd()) > before);
    },
    apply: (tx, message) => tx.query("insert into effect (consumer, value) values ($1, $2)", [consumer, message.id]),
    effects: async () => (await pool.query("select value from effect where consumer = $1 order by n", [consumer])).rows.map((row) => row.value),
    runner: (handler, changes) => new KafkaRunner({ ...options, ...changes }, handler),
    async committed() {
      const [{ partitions }] = await ownAdmin.fetchOffsets({ groupId: consumer, topics: [topic] });
      return partitions.reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0);
    },
    start(runner) {
      const controller = new AbortController();
      const running = runner.run(controller.signal);
      const stop = () => (controller.abort(), running);
      t.after(stop);
      return stop;
    },
    async consume(runner, offsets) {
      const stop = stream.start(runner);
      await until("the offsets are committed", async () => (await stream.committed()) >= offsets);
      await stop();
    },
    /** Returns the headers of the dead letters. */
    async letters() {
      const [{ high }] = await ownAdmin.fetchTopicOffsets(deadLetterTopic);
      const letters = [];
      if (high === "0") return letters;
      const reader = kafka.consumer({ groupId: randomUUID(), maxWaitTimeInMs: 20 });
      await reader.subscribe({ topics: [deadLetterTopic], fromBeginning: true });
      await reader.run({ eachMessage: ({ message }) => letters.push(Object.fromEntries(Object.entries(message.headers).map(([k, v]) => [k, String(v)]))) });
      await until("the dead letters are read", () => letters.length >= Number(high)).finally(() => reader.disconnect());
      return letters;
    },
  };
  return stream;
}
