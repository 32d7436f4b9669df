import { isAbsolute, join } from "node:path";

import type { StartLine } from "../../contract/keeper/protocol.ts";
import { dataRootOf } from "../../core/data/task-data.ts";
import type { RunRequest } from "../../ports/runner.ts";
import type { KeeperProgram } from "./keeper-socket.ts";

/** Decides which user runs the command, and adds the variables that depend on that. */
export function startLineOf(
  { account, dataPaths, ...request }: RunRequest,
  { user: taskUser, inherited = {} }: Pick<KeeperProgram, "user" | "inherited">,
): StartLine {
  if (account === undefined) {
    // A container's client runs as the node's user, and the container has its own mounts.
    if (request.control !== undefined) return { kind: "start", ...request };
    const readOnly = dataRootOf(dataPaths);
    return {
      kind: "start",
      ...request,
      environment: withOwnPrograms(request.environment, inherited["PATH"], inherited["HOME"]),
      ...(taskUser && { user: taskUser }),
      ...(readOnly && { readOnly }),
    };
  }
  const { name, userId, groupId, groupIds, home, shell } = account;
  const environment = withOwnPrograms(request.environment, inherited["PATH"], home);
  return {
    kind: "start",
    ...request,
    environment: { HOME: home, USER: name, LOGNAME: name, SHELL: shell, ...environment },
    user: { userId, groupId, groupIds, umask: taskUser?.umask ?? 0o077, isPerson: true },
  };
}

/**
 * Adds the user's `~/.local/bin`, which a login has and a service lacks, unless the task sets
 * PATH. It comes last, so it replaces no program, not even `blanket` in a home that nodes share.
 */
function withOwnPrograms(
  environment: RunRequest["environment"],
  nodePath: string | undefined,
  home = "",
): RunRequest["environment"] {
  if (nodePath === undefined || environment["PATH"] !== nodePath) return environment;
  if (!isAbsolute(home) || home.includes(":")) return environment;
  const directory = join(home, ".local/bin");
  if (nodePath.split(":").includes(directory)) return environment;
  return { ...environment, PATH: `${nodePath}:${directory}` };
}
