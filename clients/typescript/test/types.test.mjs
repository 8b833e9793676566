// What an editor shows to a caller of the packed package.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";
import ts from "typescript";

const source = `
import { KafkaJS } from "@confluentinc/kafka-javascript";
import { KafkaRunner, put } from "dedup-ledger-client";
import type { Pool, PoolClient } from "pg";
declare const pool: Pool, tx: PoolClient, kafka: KafkaJS.Kafka;
const message = { partner: "globex", intention: "order/1", payload: "" };
const options = { pool, consumer: "billing", topics: ["clean"], deadLetterTopic: "failed" };
put(tx, message);
// @ts-expect-error
put(pool, message);
new KafkaRunner({ ...options, kafka }, (tx, { id }) => tx.query(id));
`;

test("the types of pg and Confluent's client fit, but a pool in put does not", () => {
  const file = resolve("caller.mts");
  const service = ts.createLanguageService({
    ...ts.sys,
    useCaseSensitiveFileNames: () => true,
    getCompilationSettings: () => ({ strict: true, module: ts.ModuleKind.NodeNext, lib: ["lib.es2022.d.ts"], types: [] }),
    getDefaultLibFileName: ts.getDefaultLibFilePath,
    getScriptFileNames: () => [file],
    getScriptVersion: () => "1",
    getScriptSnapshot: (name) => ts.ScriptSnapshot.fromString(name === file ? source : readFileSync(name, "utf8")),
  });
  assert.deepEqual(service.getSemanticDiagnostics(file).map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n")), []);
});
