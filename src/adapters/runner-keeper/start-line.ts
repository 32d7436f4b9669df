import type { RunUser } from "../../contract/keeper/as-user.ts";
import type { StartLine } from "../../contract/keeper/protocol.ts";
import { dataRootOf } from "../../core/data/task-data.ts";
import type { RunRequest } from "../../ports/runner.ts";

/** Decides which user runs the command. */
export function startLineOf(
  { account, dataPaths, ...request }: RunRequest,
  taskUser: RunUser | undefined,
): StartLine {
  if (account === undefined) {
    const user = request.control === undefined ? taskUser : undefined;
    // A container has its own mounts.
    const readOnly = request.control === undefined ? dataRootOf(dataPaths) : undefined;
    return { kind: "start", ...request, ...(user && { user }), ...(readOnly && { readOnly }) };
  }
  const { name, userId, groupId, groupIds, home, shell } = account;
  return {
    kind: "start",
    ...request,
    environment: { HOME: home, USER: name, LOGNAME: name, SHELL: shell, ...request.environment },
    user: { userId, groupId, groupIds, umask: taskUser?.umask ?? 0o077, isPerson: true },
  };
}
