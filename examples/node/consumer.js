// Stores each message of a clean topic exactly once.
import { env } from "node:process";
import { Inbox } from "dedup-ledger-client";
import kafkajs from "kafkajs";
import lz4 from "lz4-napi";
import pg from "pg";

const { BROKERS, TOPIC, CONSUMER, DATABASE_URL } = env;
if (!BROKERS || !TOPIC || !CONSUMER) throw new Error("set BROKERS, TOPIC and CONSUMER");

// The filter writes LZ4 by default, and kafkajs has only gzip built in.
kafkajs.CompressionCodecs[kafkajs.CompressionTypes.LZ4] = () => ({ decompress: lz4.decompressFrame });

const inbox = new Inbox(new pg.Pool({ connectionString: DATABASE_URL }));
const consumer = new kafkajs.Kafka({ brokers: BROKERS.split(",") }).consumer({ groupId: CONSUMER, readUncommitted: false });
await consumer.connect();
await consumer.subscribe({ topics: [TOPIC], fromBeginning: true });
await consumer.run({
  // kafkajs commits the offset only after this returns.
  async eachMessage({ message }) {
    await inbox.handle(CONSUMER, message.headers?.["dedup-id"]?.toString(), (tx) =>
      tx.query("insert into received_invoice values ($1, $2)", [CONSUMER, message.value]),
    );
  },
});
