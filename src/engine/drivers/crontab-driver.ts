import { crontabDriverName } from "../../core/driver/names.ts";
import { limits } from "../../core/limits.ts";
import type { Driver } from "../../ports/driver.ts";
import type { Runner } from "../../ports/runner.ts";
import { createKeeperDriver } from "./keeper-driver.ts";

/** Runs commands as cron does: without a slot, and leaving alone what they start. */
export function createCrontabDriver(runner: Runner, user: string | undefined): Driver {
  // The default driver already passes on everything that the keeper reports.
  const { recovered: _recovered, ...keeper } = createKeeperDriver(runner);
  return {
    ...keeper,
    name: crontabDriverName,
    attemptsMax: limits.crontabJobsMax,
    listen() {},
    fingerprint: () => runner.status(),
    launch(request) {
      const LOGNAME = request.account?.name ?? user;
      const environment = { ...(LOGNAME !== undefined && { LOGNAME }), ...request.environment };
      runner.launch({ ...request, environment, sparesDescendants: true });
    },
  };
}
