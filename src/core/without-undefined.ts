type Present<T> = { readonly [K in keyof T]?: Exclude<T[K], undefined> };

export function withoutUndefined<T extends object>(parts: T): Present<T> {
  const entries = Object.entries(parts).filter(([, part]) => part !== undefined);
  return Object.fromEntries(entries) as Present<T>;
}
