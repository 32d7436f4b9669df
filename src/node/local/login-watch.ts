// Nothing reports a change in the directory of users or in logind, so the node asks again.

import { readFileSync } from "node:fs";
import { userInfo } from "node:os";

import { askLogind, hasSystemd, lingers } from "../../config/logind.ts";
import { orUndefined } from "../../core/errors.ts";
import { isRegularUser, type LogoutRisk } from "../../core/health/logout.ts";
import { limits } from "../../core/limits.ts";
import { createPeriodic } from "../../engine/base/lifecycle.ts";
import type { Clock } from "../../ports/clock.ts";
import type { HostStatus } from "../../ports/control/status.ts";
import type { Log } from "../../ports/log.ts";
import type { LocalUsers } from "./local-users.ts";

export type LoginFacts = Pick<HostStatus, "logoutRisk" | "unresolvedNames">;

/** Each check may fork the daemon, and the answer seldom changes. */
const logoutCheckMs = 60_000;

export async function watchLogins(
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  users: LocalUsers,
): Promise<{ readonly read: () => LoginFacts; stop(): void }> {
  let logoutRisk = await findLogoutRisk(users);
  const logouts = createPeriodic(clock, logoutCheckMs, async () => {
    logoutRisk = await findLogoutRisk(users);
  });
  const names = createPeriodic(clock, limits.accountCacheMs, async () => {
    for (const { setting, name } of await users.retry()) log.info(`found ${name} of ${setting}`);
    if (users.unresolved().length === 0) void names.stop();
  });
  for (const { setting, name, reason } of users.unresolved())
    log.warn(`${setting} names ${name}, but ${reason}; the node keeps looking`);
  logouts.start();
  names.start();
  return {
    read() {
      const unresolvedNames = users.unresolved();
      return {
        ...(logoutRisk && { logoutRisk }),
        ...(unresolvedNames.length > 0 && { unresolvedNames }),
      };
    },
    stop() {
      void logouts.stop();
      void names.stop();
    },
  };
}

async function findLogoutRisk(users: LocalUsers): Promise<LogoutRisk | undefined> {
  if (!hasSystemd()) return undefined;
  const own = { userId: users.nodeUserId, name: orUndefined(() => userInfo().username) ?? "" };
  const cgroups = orUndefined(() => readFileSync("/proc/self/cgroup", "utf8")) ?? "";
  if (cgroups.includes(`/user@${own.userId}.service/`) && !lingers(own.name))
    return "ends-services";
  // By default, logind spares root's sessions.
  const isInSession = /\/user-[1-9]\d*\.slice\/session-/.test(cgroups);
  if (isInSession && (await askLogind("KillUserProcesses"))) return "ends-session";
  const { userId, name } = users.taskUser ?? own;
  const isExposed = users.isListed !== undefined || (isRegularUser(userId) && !lingers(name));
  return isExposed && (await askLogind("RemoveIPC")) ? "removes-ipc" : undefined;
}
