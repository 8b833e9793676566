// TestTypeScriptPackage in integration/ installs the packed package and runs this file
// against a real server and PostgreSQL.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { env } from "node:process";
import { after, test } from "node:test";
import { DedupClient, DedupError, factsOf, Inbox } from "dedup-ledger-client";
import pg from "pg";

const options = { url: env.DEDUP_SERVER, token: env.DEDUP_TOKEN };
const client = new DedupClient(options);
const hash = "a".repeat(64);
const item = (key) => ({ scope: "as4", key, payloadSha256: hash });

test("a record's facts are its last headers, and unknown ones are absent", () => {
  const headers = { "dedup-format": Buffer.from("ubl"), "dedup-wrappers": ["gzip", "mime,zip"] };
  assert.deepEqual(factsOf({ headers }), { format: "ubl", wrappers: "mime,zip" });
});

test("register, resend, search, look up and withdraw", async () => {
  const first = await client.checkAndRegister("as4", "a+1", hash, 3600);
  assert.equal(first.status, "NEW");
  assert.equal(Date.parse(first.expiresAt) - Date.parse(first.firstSeenAt), 3600_000);
  const changed = await client.checkAndRegister("as4", "a+1", "b".repeat(64));
  assert.deepEqual([changed.status, changed.payloadHashDrift], ["SEEN", true]);
  const page = await client.search({ key: "a+1", since: new Date(first.firstSeenAt) });
  assert.deepEqual(page.items.map((row) => row.id), [first.id]);
  const found = await client.lookup("as4", ["a+1", "unknown"]);
  assert.deepEqual(found.map((result) => result.found && result.id), [first.id, false]);
  await client.withdraw("as4", "a+1", first.attempt);
  assert.equal((await client.checkAndRegister("as4", "a+1", hash)).status, "NEW");
});

test("a document is judged by its content", async () => {
  const order = (time) => Buffer.from(`UNB+UNOC:3+A+B+261102:${time}+7'UNH+1+ORDERS:D:96A:UN'BGM+220+PO-1+9'UNT+3+1'UNZ+1+7'`);
  assert.equal((await client.checkDocument("edi", order("0800"))).process, true);
  const resent = await client.checkDocument("edi", order("0900"));
  assert.deepEqual([resent.process, resent.payloadHashDrift], [false, false]);
  await assert.rejects(client.checkDocument("edi", order("0800").subarray(0, 60)), (e) => e.problem.code === "edifact.no_unz");
});

test("a lost response does not turn NEW into SEEN", async () => {
  let calls = 0;
  const lossy = new DedupClient({
    ...options,
    async fetch(...request) {
      const response = await fetch(...request);
      if (++calls % 2) throw new Error("connection reset");
      return response;
    },
  });
  const verdict = await lossy.checkAndRegister("as4", "lost", hash);
  assert.deepEqual([verdict.status, verdict.sameAttempt], ["NEW", true]);
  const results = await lossy.checkAndRegisterBatch([item("b"), item("b"), item(" ")]);
  assert.deepEqual(results.map((r) => r.verdict?.status ?? r.problem.code), ["NEW", "SEEN", "key.empty"]);
});

test("a failed retry keeps a batch's verdicts", async () => {
  const sent = [];
  const fetch = (_, { body }) => {
    if (sent.push(JSON.parse(body).items) > 1) throw new Error("connection reset");
    return Response.json({ results: [{ status: "NEW" }, { status: 503, code: "ledger.unavailable" }] });
  };
  const results = await new DedupClient({ ...options, tries: 2, fetch }).checkAndRegisterBatch([item("c"), item("d")]);
  assert.deepEqual(results.map((r) => r.verdict?.status ?? r.problem.code), ["NEW", "ledger.unavailable"]);
  assert.equal(sent[0][1].fresh, undefined);
  assert.deepEqual(sent[1], [{ ...sent[0][1], fresh: true }]);
});

test("an error is never a verdict", async () => {
  await assert.rejects(client.checkAndRegister("beta:as4", "1", hash), (e) => e.problem.code === "scope.forbidden");
  for (const [status, body] of [[200, "<html>"], [200, "null"], [200, '{"results":[null]}'], [502, '{"status":"SEEN"}']]) {
    const proxied = new DedupClient({ ...options, tries: 2, fetch: () => new Response(body, { status }) });
    await assert.rejects(proxied.checkAndRegister("as4", "1", hash), DedupError);
    await assert.rejects(proxied.checkAndRegisterBatch([item("1")]), DedupError);
    await assert.rejects(proxied.reject({ place: "clean/0/0", reason: "x" }), DedupError);
    await assert.rejects(proxied.withdraw("as4", "1", "x"), DedupError);
    await assert.rejects(proxied.search({ key: "1" }), DedupError);
  }
});

test("lone surrogates do not merge keys", async () => {
  const refused = (field) => (e) => e instanceof DedupError && e.problem.status === 400 && e.message.includes(field);
  for (const key of ["M\ud800ller/1", "M\udc00ller/1"]) {
    await assert.rejects(client.checkAndRegister("as4", key, hash), refused("body.key"));
    await assert.rejects(client.checkAndRegister("as4", "1", hash, 60, { attempt: key }), refused("body.attempt"));
    const batch = await client.checkAndRegisterBatch([item(key), item(encodeURI(JSON.stringify(key)))]);
    assert.deepEqual(batch.map((r) => r.verdict?.status ?? r.problem.code), ["json.malformed", "NEW"]);
    assert.equal((await client.checkAndRegisterBatch([item(key)]))[0].problem.status, 400);
    await assert.rejects(client.lookup("as4", [key]), refused("keys.0"));
    await assert.rejects(client.withdraw("as4", key, "x"), refused("body.key"));
    await assert.rejects(client.search({ key }), refused("query.key"));
  }
  for (const key of ["M\ufffdller/1", "M\ud83d\ude00ller/1"]) assert.equal((await client.checkAndRegister("as4", key, hash)).status, "NEW");
});

test("the inbox commits mark and effect together", async () => {
  const pool = new pg.Pool({ connectionString: env.DATABASE_URL });
  after(() => pool.end());
  const inbox = new Inbox(pool);
  await Promise.all([inbox.migrate(), inbox.migrate()]);
  await pool.query("create table effect (n int)");
  const effect = (tx) => tx.query("insert into effect values (1)");
  for (const fail of [
    () => Promise.reject(new Error("handler failed")),
    (tx) => tx.query("select 1/0").catch(() => "ignored"),
    (tx) => tx.query("select pg_terminate_backend(pg_backend_pid())"),
  ]) {
    await assert.rejects(inbox.handle("billing", "1", (tx) => effect(tx).then(() => fail(tx))));
  }
  await assert.rejects(inbox.handle("billing", undefined, effect), RangeError);
  const handled = await Promise.all([1, 2, 3].map(() => inbox.handle("billing", "1", effect)));
  assert.deepEqual(handled.sort(), [false, false, true]);
  assert.equal(await inbox.handle("shipping", "1", effect), true);
  assert.equal((await pool.query("table effect")).rowCount, 2);
});
