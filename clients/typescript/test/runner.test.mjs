// TestTypeScriptRunner runs this file against real Kafka and PostgreSQL.
import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { describe, test } from "node:test";
import { HandlerError, UnavailableError, unreadable } from "dedup-ledger-client";
import { newStream, pool, until } from "./stream.mjs";

const secret = new Error("secret from the payload");
const codes = (letters) => letters.map((headers) => `${headers["dedup-inbox-code"]} ${headers["dedup-inbox-attempts"]}`);
const numbers = (n) => Array.from({ length: n }, (_, i) => String(i));
const messageTooLarge = 10;
const anHour = { patienceMs: 3600_000 };

function skipAhead(ms) {
  const now = performance.now.bind(performance);
  performance.now = () => now() + ms;
}

describe("KafkaRunner", { concurrency: 4 }, () => {
  test("dead letters and their retry", async (t) => {
    const s = await newStream(t, { patienceMs: 1 });
    const faults = {
      fail: () => Promise.reject(secret),
      unreadable: () => Promise.reject(unreadable(secret)),
      own: () => Promise.reject(new HandlerError("stock.unknown", { cause: secret })),
      rollback: (tx) => tx.query("rollback"),
      commit: (tx) => tx.query("commit").then(faults.fail),
      swallow: (tx) => tx.query("select 1/0").catch(() => "ignored"),
    };
    await s.produce([...Object.keys(faults), undefined, Buffer.from([0xff]), "good", "good"].map((id) => ["k", id]));
    const runner = s.runner((tx, m) => (faults[m.id] ?? s.apply)(tx, m));
    await s.consume(runner, 10);
    assert.deepEqual(runner.counts, { handled: 1, duplicate: 1, dead: 8 });
    const letters = await s.letters();
    assert.deepEqual(codes(letters), [
      "handler.failed 2", "message.unreadable 1", "stock.unknown 2", "transaction.ended 1", "transaction.ended 1", "commit.failed 2", "id.missing 1", "id.malformed 1",
    ]);
    assert.doesNotMatch(JSON.stringify(letters), /secret/);

    const origins = [];
    const fixed = s.runner((tx, m) => (origins.push(`${m.topic}/${m.offset}`), s.apply(tx, m)));
    assert.deepEqual(await fixed.retryDeadLetters(), { handled: 5, duplicate: 1, dead: 2 });
    assert.deepEqual(await fixed.retryDeadLetters(), { handled: 0, duplicate: 0, dead: 2 });
    assert.deepEqual(await s.runner(s.apply, { consumer: randomUUID() }).retryDeadLetters(), { handled: 0, duplicate: 0, dead: 0 });
    assert.deepEqual(origins, [0, 1, 2, 3, 5].map((offset) => `${s.topic}/${offset}`));
    assert.deepEqual(await s.effects(), ["good", "fail", "unreadable", "own", "rollback", "swallow"]);
  });

  for (const keys of [1, 4, 40]) {
    test(`an outage of a called service makes no dead letter, with ${keys} keys`, async (t) => {
      const s = await newStream(t, anHour);
      await s.produce(numbers(40).map((id) => [String(id % keys), id, (id % keys) % 2]));
      let calls = 0;
      await s.consume(s.runner((tx, m) => (++calls > 10 && calls <= 10 + 5 * keys ? Promise.reject(secret) : s.apply(tx, m))), 40);
      assert.deepEqual(await s.letters(), []);
      const byKey = (ids) => ids.toSorted((a, b) => (a % keys) - (b % keys));
      assert.deepEqual(byKey(await s.effects()), byKey(numbers(40)));
    });
  }

  test("a record that fails while others succeed is dead-lettered", async (t) => {
    const s = await newStream(t, anHour);
    await s.produce([["a", "fail"], ["a", "behind"]]);
    let calls = 0;
    s.start(s.runner((tx, m) => (calls++, m.id === "fail" ? Promise.reject(secret) : s.apply(tx, m))));
    await until("the attempts are used up", () => calls > 5);
    assert.equal(await s.committed(), 0);
    await s.produce([["b", "other key"]]);
    await until("all are committed", async () => (await s.committed()) === 3);
    assert.deepEqual(await s.effects(), ["other key", "behind"]);
    assert.deepEqual(codes(await s.letters()), ["handler.failed 2"]);
  });

  test("a database outage and lost connections use no attempts", async (t) => {
    let refusals = 5;
    const flaky = { connect: () => (refusals-- > 0 ? Promise.reject(new Error("refused")) : pool.connect()) };
    const s = await newStream(t, { pool: flaky, maxAttempts: 1, patienceMs: 1 });
    const losses = { sometimes: 3, always: Infinity };
    await s.produce([["k", "sometimes"], ["k", "always"]]);
    await s.consume(s.runner((tx, m) => (losses[m.id]-- > 0 ? tx.query("select pg_terminate_backend(pg_backend_pid())") : s.apply(tx, m))), 2);
    assert.deepEqual(await s.effects(), ["sometimes"]);
    assert.deepEqual(codes(await s.letters()), ["connection.lost 20"]);
  });

  test("an unavailable service uses no attempts", async (t) => {
    const s = await newStream(t, { maxAttempts: 1, patienceMs: 1 });
    let refusals = 5;
    await s.produce([["a", "calls"], ["b", "local"]]);
    await s.consume(s.runner((tx, m) => (m.id === "calls" && refusals-- > 0 ? Promise.reject(new UnavailableError()) : s.apply(tx, m))), 2);
    assert.deepEqual((await s.effects()).toSorted(), ["calls", "local"]);
    assert.deepEqual(await s.letters(), []);
  });

  test("a handler that timed out cannot commit", async (t) => {
    const s = await newStream(t, { timeoutMs: 300, maxAttempts: 1, patienceMs: 1 });
    await s.produce([["k", "slow"]]);
    const late = [];
    await s.consume(s.runner(async (tx, m) => {
      await s.apply(tx, m);
      await new Promise((resolve) => late.push(resolve));
    }), 1);
    late.forEach((resolve) => resolve());
    assert.deepEqual(codes(await s.letters()), ["handler.timeout 1"]);
    assert.deepEqual(await s.effects(), []);
  });

  test("a stop commits what is finished", async (t) => {
    const s = await newStream(t);
    await s.produce(numbers(100).map((id) => ["k", id]));
    const stop = new AbortController();
    await s.runner((tx, m) => (m.id === "49" && stop.abort(), s.apply(tx, m))).run(stop.signal);
    assert.deepEqual([await s.committed(), await s.effects()], [50, numbers(50)]);
  });

  test("a waiting runner yields to a rebalance", async (t) => {
    const s = await newStream(t, anHour);
    await s.produce([["a", "0", 0], ["b", "1", 1]]);
    let calls = 0;
    const second = s.runner(s.apply);
    s.start(s.runner((tx, m) => (calls++, second.counts.handled === 0 ? Promise.reject(secret) : s.apply(tx, m))));
    await until("the first member waits", () => calls > 4);
    await s.consume(second, 2);
    assert.deepEqual((await s.effects()).sort(), ["0", "1"]);
  });

  test("overlapping transactions: aborted records are not handled", async (t) => {
    const s = await newStream(t);
    const producers = await Promise.all([s.transactional(), s.transactional()]);
    for (const [round, ends] of [["abort", "abort"], ["commit", "abort"], ["abort", "commit"]].entries()) {
      const transactions = await Promise.all(producers.map((producer) => producer.transaction()));
      for (const i of [0, 1]) await s.produce([["k", `${ends[i]} ${round}`]], transactions[i]);
      // The hard case for a client: the transaction that began last has the first marker.
      for (const i of [1, 0]) await s.end(transactions[i], ends[i]);
    }
    await s.produce([["k", "last"]]);
    s.start(s.runner(s.apply));
    await until("the last record is handled", async () => (await s.effects()).includes("last"));
    assert.deepEqual(await s.effects(), ["commit 1", "commit 2", "last"]);
  });

  test("LZ4: the handler gets the bytes", async (t) => {
    const s = await newStream(t);
    const value = Buffer.from("FTX+M\xfcller'".repeat(20_000), "latin1");
    const transaction = await (await s.transactional()).transaction();
    await transaction.send({ topic: s.topic, messages: [{ value, headers: { "dedup-id": "1" } }] });
    await transaction.commit();
    const values = [];
    const runner = s.runner(async (_, m) => values.push(m.value));
    await s.consume(runner, 1);
    assert.deepEqual(values, [value]);
  });

  test("twenty bad records among a hundred good ones, and passing faults, lose and reorder nothing", async (t) => {
    const s = await newStream(t, { patienceMs: 1, maxAttempts: 3 });
    const ids = numbers(120);
    const bad = (id) => id % 12 < 2;
    await s.produce(ids.map((id) => [String(id % 2), id, id % 2]));
    const tried = new Set();
    await s.consume(s.runner((tx, m) => (bad(m.id) || (m.id % 7 === 0 && !tried.has(m.id) && tried.add(m.id)) ? Promise.reject(secret) : s.apply(tx, m))), 120);
    const byKey = (list) => list.toSorted((a, b) => (a % 2) - (b % 2));
    assert.deepEqual(byKey(await s.effects()), byKey(ids.filter((id) => !bad(id))));
    assert.deepEqual(byKey((await s.letters()).map((headers) => headers["dedup-id"])), byKey(ids.filter(bad)));
  });

  test("a batch that ends early goes on with its next record", async (t) => {
    const s = await newStream(t);
    await s.produce(numbers(20).map((id) => ["k", id]));
    const runner = s.runner((tx, m) => {
      if (m.id === "9") skipAhead(6000);
      return s.apply(tx, m);
    });
    await s.consume(runner, 20);
    assert.deepEqual([await s.effects(), runner.counts.duplicate], [numbers(20), 0]);
  });

  test("the runner stops rather than lose a record", async (t) => {
    const s = await newStream(t);
    await s.produce([[randomBytes(5000), "1"]]);
    const refuse = () => Promise.reject(unreadable(secret));
    await assert.rejects(s.runner(refuse).run(), (e) => e.cause.code === messageTooLarge);
    await assert.rejects(s.runner(refuse, { deadLetterTopic: "missing" }).run(), /missing/);
    const elsewhere = new pool.constructor({ ...pool.options, options: "-c search_path=nowhere" });
    await assert.rejects(s.runner(refuse, { pool: elsewhere }).run().finally(() => elsewhere.end()), /migrate/);
    assert.throws(() => s.runner(refuse, { maxAttempts: 0 }), RangeError);
    assert.equal(await s.committed(), 0);
  });
});
