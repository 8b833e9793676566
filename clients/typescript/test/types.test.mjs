// What an editor shows to a caller of the packed package.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";
import ts from "typescript";

const source = `
import { KafkaJS } from "@confluentinc/kafka-javascript";
import { KafkaRunner, put, type RunnerOptions } from "dedup-ledger-client";
import { Kafka } from "kafkajs";
import type { Pool, PoolClient } from "pg";
declare const pool: Pool, tx: PoolClient, confluent: KafkaJS.Kafka, kafkajs: Kafka;
const message = { partner: "globex", intention: "order/1", payload: "" };
const options = { pool, consumer: "billing", topics: ["clean"], deadLetterTopic: "failed" };
put(tx, message);
put(pool, message); // deprecated
new KafkaRunner({ ...options, kafka: confluent }, (tx, { id }) => tx.query(id));
new KafkaRunner({ ...options, kafka: kafkajs }, (tx, { id }) => tx.query(id)); // deprecated
new KafkaRunner<PoolClient>({ ...options, kafka: kafkajs } as RunnerOptions<PoolClient>, (tx) => tx.query({ text: "" }));
`;

test("a pool in put and kafkajs compile, but are deprecated", () => {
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
  const lineAt = ({ start }) => source.slice(source.lastIndexOf("\n", start) + 1, source.indexOf("\n", start));
  const deprecated = service.getSuggestionDiagnostics(file).filter(({ reportsDeprecated }) => reportsDeprecated);
  assert.deepEqual(deprecated.map(lineAt), source.match(/.*deprecated$/gm));
});
