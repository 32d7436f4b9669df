/**
 * A surface is a list of lines, one for each thing that users can rely on, such as
 * "GET /task/ query limit". A new version may add lines but must not remove any.
 */
export type Surface = readonly string[];

export function removed(before: Surface, after: Surface): Surface {
  const kept = new Set(after);
  return [...new Set(before)].filter((line) => !kept.has(line));
}

export interface Interface {
  readonly offered: Surface;
  /** Inputs that a caller must provide, each with the line of the object that contains it. */
  readonly required: readonly { readonly parent: string; readonly line: string }[];
}

/** A required input is harmless if its parent is new too: no old caller sends that parent. */
export function breakingChanges(before: Interface, after: Interface): readonly string[] {
  const existed = new Set(before.offered);
  const wasRequired = new Set(before.required.map(({ line }) => line));
  const nowRequired = after.required
    .filter(({ parent, line }) => existed.has(parent) && !wasRequired.has(line))
    .map(({ line }) => `now required: ${line}`);
  const gone = removed(before.offered, after.offered).map((line) => `removed: ${line}`);
  return [...gone, ...new Set(nowRequired)];
}

export function merge(parts: readonly Interface[]): Interface {
  return {
    offered: parts.flatMap(({ offered }) => offered),
    required: parts.flatMap(({ required }) => required),
  };
}

export function offer(...offered: readonly string[]): Interface {
  return { offered, required: [] };
}

export function input(parent: string, line: string, isRequired: boolean): Interface {
  return { offered: [line], required: isRequired ? [{ parent, line }] : [] };
}
