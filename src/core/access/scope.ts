/**
 * A caller's permissions. Each scope includes the previous ones.
 *
 * - `read`: read everything
 * - `submit`: also submit and change tasks, which means running commands
 * - `admin`: also manage workers, nodes and access
 */
export type Scope = (typeof scopes)[number];

/** In order of increasing privilege. */
export const scopes = ["read", "submit", "admin"] as const;

/** Whether the `held` scope includes the `required` one. */
export function covers(held: Scope, required: Scope): boolean {
  return scopes.indexOf(held) >= scopes.indexOf(required);
}
