/**
 * An arbitrary total order on plain data (JSON values; undefined properties count as absent). It
 * returns zero exactly if the values are deeply equal, regardless of key order. All nodes use it to
 * break ties between conflicting facts in the same way.
 */
export function compareData(a: unknown, b: unknown): number {
  if (a === b) return 0;
  const byKind = kindRank(a) - kindRank(b);
  if (byKind !== 0) return byKind;
  if (Array.isArray(a) && Array.isArray(b)) return compareLists(a, b);
  if (isObject(a) && isObject(b)) {
    return hasSameMembers(a, b) ? 0 : compareLists(members(a), members(b));
  }
  if (isScalar(a) && isScalar(b)) return compareScalars(a, b);
  return 0;
}

/** Deep equality of plain data. */
export function sameData(a: unknown, b: unknown): boolean {
  return compareData(a, b) === 0;
}

function compareLists(a: readonly unknown[], b: readonly unknown[]): number {
  for (const [index, left] of a.entries()) {
    if (index >= b.length) return 1;
    const order = compareData(left, b[index]);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

function compareScalars(a: string | number | boolean, b: string | number | boolean): number {
  if (a < b) return -1;
  return a > b ? 1 : 0;
}

/** Fast path: most compared objects are equal, and checking that needs no sort. */
function hasSameMembers(a: Members, b: Members): boolean {
  let unmatched = 0;
  for (const name of Object.keys(b)) if (b[name] !== undefined) unmatched += 1;
  for (const name of Object.keys(a)) {
    if (a[name] === undefined) continue;
    if (!Object.hasOwn(b, name) || compareData(a[name], b[name]) !== 0) return false;
    unmatched -= 1;
  }
  return unmatched === 0;
}

/** The defined properties as a flat list of name and value, sorted by name. */
function members(value: Members): readonly unknown[] {
  return Object.entries(value)
    .filter(([, member]) => member !== undefined)
    .toSorted(([left], [right]) => compareScalars(left, right))
    .flat();
}

type Members = Readonly<Record<string, unknown>>;

function isObject(value: unknown): value is Members {
  return typeof value === "object" && value !== null;
}

function isScalar(value: unknown): value is string | number | boolean {
  return typeof value === "string" || typeof value === "number" || typeof value === "boolean";
}

/** Orders values of different types. NaN has its own rank because it compares to no number. */
function kindRank(value: unknown): number {
  if (value === undefined) return 0;
  if (value === null) return 1;
  if (typeof value === "boolean") return 2;
  if (typeof value === "number") return Number.isNaN(value) ? 3 : 4;
  if (typeof value === "string") return 5;
  return Array.isArray(value) ? 6 : 7;
}
