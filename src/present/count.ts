/** Formats `1,204`. Avoids `toLocaleString`, which is slow because it loads the locale tables. */
export function countText(count: number): string {
  return String(count).replaceAll(/\B(?=(?:\d{3})+$)/g, ",");
}

export function counted(count: number, noun: string): string {
  return `${countText(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** "a, b and 3 more", with at most `countMax` names. */
export function firstNames(names: readonly string[], countMax: number): string {
  const more = names.length > countMax ? ` and ${countText(names.length - countMax)} more` : "";
  return names.slice(0, countMax).join(", ") + more;
}
