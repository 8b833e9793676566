import { header, type KafkaRecord } from "./kafka.js";

/** What a document is, under the preset. Type, partner, number and member are percent-encoded. An unknown fact is absent. */
export interface Facts {
  /** Such as `edifact`, `ubl` or `cii`. */
  format?: string;
  /** Such as `INVOIC`, `CreditNote` or a declared type. */
  type?: string;
  partner?: string;
  number?: string;
  /** From the outside in, as in `mime,zip`. */
  wrappers?: string;
  /** The path of the document in its wrappers. */
  member?: string;
}

/** Reads what a clean record is from its headers. */
export function factsOf(record: KafkaRecord): Facts {
  const facts: Facts = {};
  for (const name of ["format", "type", "partner", "number", "wrappers", "member"] as const) {
    const value = header(record, `dedup-${name}`)?.toString();
    if (value) facts[name] = value;
  }
  return facts;
}
