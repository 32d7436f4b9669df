// Options whose values are not the caller's to choose. @see docs/security.md#access-tokens

import type { Actor } from "../access/owner.ts";
import { formatDuration } from "../duration.ts";
import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";
import { parseDataUses } from "../spec/data-use.ts";
import { pickUserFields, type UserFieldChanges, type UserFields } from "../spec/user-fields.ts";
import { isAdmin } from "./privacy.ts";

/** A type's own `kill_grace` has no limit, because an admin wrote it. @throws SCOPE_EXCEEDED */
export function assertKillGrace(
  actor: Actor,
  { killGraceMs }: Pick<UserFieldChanges, "killGraceMs">,
): void {
  if ((killGraceMs ?? 0) <= limits.killGraceMsMax || isAdmin(actor)) return;
  const most = formatDuration(limits.killGraceMsMax);
  const message = `only an admin can give a task a kill grace of more than ${most}; pass --kill-grace ${most} or less.`;
  throw new BlanketError("SCOPE_EXCEEDED", message, { field: "killGrace", scope: "admin" });
}

/** The options that a task copies from its type's file, and that a restricted token cannot set. */
export function fixedOptionsOf(document: object): Partial<UserFields> {
  const { checkpoint_paths: paths, data } = document as Record<string, string[] | undefined>;
  return {
    ...pickUserFields(document, ["cwd", "tty", "ports"]),
    ...(paths && { checkpointPaths: [...new Set(paths)] }),
    ...(data && { data: parseDataUses([data].flat()) }),
  };
}
