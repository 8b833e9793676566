// The runner's default settings on records of one key, in virtual time, like inbox/patience_test.go.
import assert from "node:assert/strict";
import { syncBuiltinESMExports } from "node:module";
import { mock, test } from "node:test";
import { KafkaRunner, UnavailableError } from "dedup-ledger-client";

mock.timers.enable({ apis: ["setTimeout", "Date"] });
syncBuiltinESMExports();
performance.now = () => Date.now();

const [second, minute] = [1000, 60_000];
const nothing = async () => {};
const client = (methods) => ({ connect: nothing, disconnect: nothing, ...methods });
const pool = { connect: async () => ({ query: async () => ({ rowCount: 1 }), release() {}, on() {}, off() {} }) };

function newFlow(t) {
  const [records, handled] = [[], []];
  let eachBatch, outage, resolved = 0, busy = false, paused = false;
  const kafka = {
    admin: () => client({ listTopics: async () => ["clean", "failed"] }),
    producer: () => client({ send: nothing, logger: () => ({ error() {}, warn() {}, debug() {} }) }),
    consumer: () => client({ subscribe: nothing, run: async (config) => ({ eachBatch } = config) }),
  };
  const runner = new KafkaRunner({ pool, kafka, consumer: "billing", topics: ["clean"], deadLetterTopic: "failed" }, async (_, { value, offset }) => {
    if (Date.now() < outage?.until) throw outage.error;
    if (value === "x") throw new Error("bad record");
    handled.push(Number(offset));
  });
  const stop = new AbortController();
  const running = runner.run(stop.signal);
  t.after(() => (stop.abort(), running));

  async function step() {
    if (eachBatch && !busy && !paused && resolved < records.length) {
      busy = true;
      eachBatch({
        batch: { topic: "clean", partition: 0, messages: records.slice(resolved) },
        isStale: () => false,
        resolveOffset: (offset) => (resolved = Number(offset) + 1),
        pause: () => ((paused = true), () => (paused = false)),
      }).then(() => (busy = false));
    }
    await new Promise(setImmediate);
    mock.timers.tick(100);
  }

  return {
    counts: runner.counts,
    failFor: (ms, error) => (outage = { until: Date.now() + ms, error }),
    /** Sends a good record for each "." and a bad one for each "x". All must be finished within `limit`. */
    async send(values, limit) {
      const start = Date.now();
      for (const value of values) records.push({ offset: String(records.length), key: null, value, headers: { "dedup-id": String(records.length) } });
      while (resolved < records.length && Date.now() - start < limit) await step();
      t.diagnostic(`${JSON.stringify(runner.counts)} after ${(Date.now() - start) / second} s`);
      assert.equal(resolved, records.length);
      assert.deepEqual(handled, handled.toSorted((a, b) => a - b));
    },
  };
}

for (const [name, records, limit] of [
  ["in a row they share one patience", ".".repeat(50) + "x".repeat(20) + ".".repeat(50), 3 * minute],
  ["apart each has its own", "x.....".repeat(20), 24 * minute],
]) {
  test(`twenty bad records among a hundred good ones: ${name}`, async (t) => {
    const flow = newFlow(t);
    await flow.send(records, limit);
    assert.deepEqual(flow.counts, { handled: 100, duplicate: 0, dead: 20 });
  });
}

for (const [name, before, idle] of [["at the start", "", 0], ["after bad records and a success", "xx.", 0], ["after bad records and a pause", "xx", 15 * second]]) {
  test(`a ten-second outage makes no dead letter: ${name}`, async (t) => {
    const flow = newFlow(t);
    await flow.send(before, 2 * minute);
    mock.timers.tick(idle);
    flow.failFor(10 * second, new Error("refused"));
    await flow.send(".....", minute);
    assert.equal(flow.counts.dead, before ? 2 : 0);
  });
}

test("a ten-minute outage: UnavailableError makes no dead letter", async (t) => {
  const flow = newFlow(t);
  flow.failFor(10 * minute, new UnavailableError());
  await flow.send(".".repeat(100), 11 * minute);
  assert.deepEqual(flow.counts, { handled: 100, duplicate: 0, dead: 0 });
});

test("a ten-minute outage: other errors make dead letters", async (t) => {
  const flow = newFlow(t);
  flow.failFor(10 * minute, new Error("refused"));
  await flow.send(".".repeat(100), 10 * minute);
  assert.deepEqual(flow.counts, { handled: 0, duplicate: 0, dead: 100 });
});
