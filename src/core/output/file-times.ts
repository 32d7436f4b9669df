// Files keep their modification times to the millisecond.
// @see docs/files-reference.md#modification-times

/** In Unix milliseconds. Node.js cannot set a time before 1970. */
export function modifiedAtOf({ mtimeMs }: { readonly mtimeMs: number }): number {
  return Math.max(0, Math.floor(mtimeMs));
}

/** The seconds to pass to `utimes`. A float is not exact, and must not fall below the time. */
export function utimeOf(modifiedAt: number): number {
  return modifiedAt / 1_000 + (modifiedAt % 1_000 === 0 ? 0 : 5e-7);
}

/** As tar and `find -printf %T@` write a time: `1798734590.123`. */
export function formatSeconds(modifiedAt: number): string {
  return `${Math.floor(modifiedAt / 1_000)}.${String(modifiedAt % 1_000).padStart(3, "0")}`;
}

/** Undefined if the text is not a time. */
export function parseSeconds(text: string): number | undefined {
  const [, sign, seconds, fraction = ""] = /^(-?)(\d{1,12})(?:\.(\d*))?$/.exec(text) ?? [];
  if (seconds === undefined) return undefined;
  return sign === "-" ? 0 : Number(seconds + fraction.padEnd(3, "0").slice(0, 3));
}

/**
 * Moves times back so that none is after `latest`, and returns the new value of each one that
 * moves. They keep their order, because `make` decides by it, so each takes its own millisecond.
 */
export function backdated(times: Iterable<number>, latest: number): ReadonlyMap<number, number> {
  const moved = new Map<number, number>();
  for (const time of Float64Array.from(new Set(times)).toSorted().toReversed()) {
    const free = latest - moved.size;
    if (time <= free) break;
    moved.set(time, free);
  }
  return moved;
}
