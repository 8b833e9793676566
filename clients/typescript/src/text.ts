/**
 * Reports whether text survives encoding as UTF-8. Every lone surrogate would become U+FFFD,
 * which makes different keys equal.
 */
function isWellFormed(text: string): boolean {
  return !/\p{Surrogate}/u.test(text);
}

/** Throws a RangeError that names the first field with a lone surrogate. */
export function requireWellFormed(fields: object): void {
  const name = malformedField(fields);
  if (name !== undefined) throw new RangeError(`${name} contains a lone surrogate`);
}

/** Returns the path of the first string with a lone surrogate, such as items.3.key. */
export function malformedField(fields: object): string | undefined {
  for (const [name, value] of Object.entries(fields) as [string, unknown][]) {
    if (typeof value === "string" && !isWellFormed(value)) return name;
    const inner = typeof value === "object" && value !== null && !ArrayBuffer.isView(value) ? malformedField(value) : undefined;
    if (inner !== undefined) return `${name}.${inner}`;
  }
  return undefined;
}
