/** Hashable data: JSON whose numbers are all integers. Undefined properties are omitted. */
export type Canonical =
  | null
  | boolean
  | number
  | string
  | readonly Canonical[]
  | { readonly [name: string]: Canonical | undefined };

const encoder = new TextEncoder();

/**
 * A canonical encoding, identical on every node. Object keys are sorted by code unit, and strings
 * and containers are length-prefixed, so different values never have the same bytes.
 *
 * Formats: `n` null, `t`/`f` booleans, `i<decimal>;` safe integers, `s<code units>:<text>` strings,
 * `a<count>:…` arrays, `o<count>:(name value)…` objects.
 * @throws RangeError if a number is not a safe integer; that is a bug, since schemas reject those
 */
export function canonicalBytes(value: Canonical): Uint8Array {
  return encoder.encode(canonicalText(value));
}

/** The text whose UTF-8 encoding is {@link canonicalBytes}. */
export function canonicalText(value: Canonical): string {
  if (value === null) return "n";
  if (typeof value === "boolean") return value ? "t" : "f";
  if (typeof value === "number") return integerText(value);
  if (typeof value === "string") return stringText(value);
  return isList(value) ? listText(value) : objectText(value);
}

function integerText(value: number): string {
  if (!Number.isSafeInteger(value)) throw new RangeError(`${value} has no canonical form`);
  return `i${Object.is(value, -0) ? 0 : value};`;
}

function stringText(value: string): string {
  return `s${value.length}:${value}`;
}

function isList(value: object): value is readonly Canonical[] {
  return Array.isArray(value);
}

function listText(value: readonly Canonical[]): string {
  return `a${value.length}:${value.map(canonicalText).join("")}`;
}

function objectText(value: { readonly [name: string]: Canonical | undefined }): string {
  const names = Object.keys(value)
    .filter((name) => value[name] !== undefined)
    .toSorted();
  const members = names.map((name) => stringText(name) + canonicalText(value[name] ?? null));
  return `o${names.length}:${members.join("")}`;
}
