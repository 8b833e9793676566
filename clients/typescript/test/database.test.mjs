// TestTypeScriptPackage runs this file on a database that has an outbox and the partner globex.
import assert from "node:assert/strict";
import { env } from "node:process";
import { after, test } from "node:test";
import { idempotencyKey, Inbox, isNewer, put, TransactionEndedError, upsertIfNewer } from "dedup-ledger-client";
import pg from "pg";

const pool = new pg.Pool({ connectionString: env.DATABASE_URL });
const inbox = new Inbox(pool);
await inbox.migrate();
after(() => pool.end());

const column = async (sql, values) => (await pool.query({ text: sql, values, rowMode: "array" })).rows.flat();
const nothing = () => Promise.resolve();

test("a handler that rolls back is not handled", async () => {
  await pool.query("create table effect (n int)");
  for (const statement of ["rollback", "rollback and chain", "rollback; begin; insert into effect values (1)"]) {
    await assert.rejects(inbox.handle("rollback", "1", (tx) => tx.query(statement)), TransactionEndedError);
  }
  assert.deepEqual(await column("table effect"), []);
  assert.equal(await inbox.handle("rollback", "1", nothing), true);
});

test("migrate does not wait for a running handler", async () => {
  const impatient = new pg.Pool({ connectionString: env.DATABASE_URL, options: "-c lock_timeout=1" });
  const migrate = async (tx) => {
    await tx.query("select pg_advisory_xact_lock(hashtext('dedup_inbox'))");
    await new Inbox(impatient).migrate();
  };
  assert.equal(await inbox.handle("migrate", "1", migrate).finally(() => impatient.end()), true);
});

test("IDs that are not text do not merge", async () => {
  for (const id of ["M\ud800ller", Buffer.from("M\xfcller", "latin1"), "a\0b"]) await assert.rejects(inbox.handle("text", id, nothing), RangeError);
  assert.equal(await inbox.handle("text", Buffer.from("Müller"), nothing), true);
  assert.equal(await inbox.handle("text", "Müller", nothing), false);
});

test("the idempotency key is the same as in Go", () => {
  assert.equal(idempotencyKey("billing", "message-1", "charge"), "378a6e7d-cf44-5ada-8047-2c3effc6f375");
  assert.throws(() => idempotencyKey("billing", "\ud800", "charge"), RangeError);
});

test("upsertIfNewer agrees with isNewer", async () => {
  await pool.query('create table "my slots" (id text primary key, "a""b" int, stamp_version bigint, stamp_id text)');
  const ascending = [[1, "z"], [2, "B"], [2, "a"], [2, "\uffff"], [2, "\u{10000}"], ["10", ""], [2n ** 53n, ""], [2n ** 53n + 1n, ""]]
    .map(([version, id]) => ({ version, id }));
  const upsert = (id, n) => upsertIfNewer(pool, { table: ["public", "my slots"], key: { id }, values: { 'a"b': n }, stamp: ascending[n] });
  for (const [i, stored] of ascending.entries()) {
    for (const [j, incoming] of ascending.entries()) {
      const id = `${i} ${j}`;
      assert.deepEqual([await upsert(id, i), await upsert(id, j), isNewer(incoming, stored)], [true, j > i, j > i], id);
      assert.deepEqual(await column('select "a""b" from "my slots" where id = $1', [id]), [Math.max(i, j)]);
    }
  }
  for (const version of [2 ** 53, 1.5, "", undefined]) assert.throws(() => isNewer({ version, id: "" }, ascending[0]), RangeError);
});

test("purge deletes one consumer's old marks", async () => {
  await pool.query(`insert into dedup_inbox select 'purged', n, now() - interval '2 hours' from generate_series(1, 5100) n;
    insert into dedup_inbox values ('purged', 'new', now()), ('purged not', 'other', now() - interval '2 hours')`);
  for (const ageSeconds of [0, -1, undefined]) await assert.rejects(inbox.purge({ consumer: "purged", ageSeconds }), RangeError);
  const totals = [];
  assert.equal(await inbox.purge({ consumer: "purged", ageSeconds: 3600, progress: (n) => totals.push(n) }), 5100);
  assert.deepEqual(totals, [5000, 5100]);
  assert.deepEqual(await column("select id from dedup_inbox where consumer like 'purged%' order by id"), ["new", "other"]);
});

test("put commits with the handler's transaction", async () => {
  const order = (key) => Buffer.from(`UNB+UNOC:3+A+B+261102:0930+${key}'UNH+1+ORDERS:D:96A:UN'FTX+M\xfcller'UNT+3+1'UNZ+1+${key}'`, "latin1");
  const message = { partner: "globex", intention: "order/1", payload: new Uint8Array(order("")), headers: { "X-Note": "a" } };
  const results = [];
  const handle = (id, changes) => inbox.handle("put", id, async (tx) => results.push(await put(tx, { ...message, ...changes })));

  await assert.rejects(inbox.handle("put", "1", (tx) => put(tx, message).then(() => Promise.reject(new Error("later step")))), /later step/);
  assert.deepEqual(await column("select id from dedup_outbox"), []);
  await handle("1");
  await handle("2");
  assert.deepEqual(results, [{ ...results[0], created: true }, { ...results[0], created: false }]);
  assert.deepEqual(await column("select id, payload, headers->>'X-Note' from dedup_outbox"), [results[0].id, order(results[0].key), "a"]);

  for (const [code, changes] of [
    ["payload_changed", { payload: order("7") }],
    ["no_agreement", { partner: "nobody" }],
    ["malformed_envelope", { intention: "order/2", payload: "not EDIFACT" }],
    ["invalid", { intention: "order/\ud800" }],
    ["invalid", { headers: { "X-Note": "\ud800" } }],
    ["invalid", { payload: Buffer.alloc((32 << 20) + 1) }],
  ]) {
    await assert.rejects(handle("3", changes), { name: "OutboxError", code });
  }
});

test("put stores nothing outside a transaction", async (t) => {
  const message = { partner: "globex", intention: "outside", payload: "UNB+UNOC:3+A+B+261102:0930+'UNH+1+ORDERS:D:96A:UN'UNT+2+1'UNZ+1+'" };
  const client = await pool.connect();
  t.after(() => client.release());
  for (const outside of [pool, client]) await assert.rejects(put(outside, message), { code: "invalid", message: /BEGIN/ });
  const [, stored] = await Promise.all([client.query("begin"), put(client, message)]);
  await client.query("rollback");
  assert.equal(stored.created, true);
});
