export const schemes = ["github", "gitea", "gitlab", "standard", "token"] as const;
export type Scheme = (typeof schemes)[number];

/** A `[[hook]]` table. */
export interface Hook {
  readonly name: string;
  readonly verify: Scheme;
  /** The name of a cluster secret. */
  readonly secret: string;
  /** The accepted values, by JSON pointer. */
  readonly match: Readonly<Record<string, readonly string[]>>;
  /** The values of `{ not = … }` in `match`, by JSON pointer. Absent if there are none. */
  readonly matchNot?: Hook["match"];
  /** JSON pointers, by variable. */
  readonly variables: Readonly<Record<string, string>>;
}
