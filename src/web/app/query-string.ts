/** A list repeats its parameter. An empty or undefined value removes it. */
export type QueryChanges = Readonly<
  Record<string, string | number | readonly string[] | undefined>
>;

/** Replaces some parameters of a query string. The result starts with `?`, unless it is empty. */
export function changedQuery(search: string, changes: QueryChanges): string {
  const parameters = new URLSearchParams(search);
  for (const [name, change] of Object.entries(changes)) {
    parameters.delete(name);
    for (const value of [change].flat())
      if (value !== undefined && value !== "") parameters.append(name, String(value));
  }
  const query = parameters.toString().replaceAll("%2C", ",");
  return query === "" ? "" : `?${query}`;
}
