// A node whose `task_user` cannot be looked up votes, answers and watches its running tasks, but
// starts no command. Many adapters hold that user's ids, so it is built again once they are known.

import type { RunningNode } from "../../contract/config/config.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Runner } from "../../ports/runner.ts";
import { type LocalUsers, refusedSetting } from "./local-users.ts";

/** A temporary node exists only to run tasks, and cannot start twice. @throws CONFIG_INVALID */
export function assertHasTaskUser(users: LocalUsers): void {
  const absent = users.unresolved().find(({ setting }) => setting === "task_user");
  if (absent) throw refusedSetting("task_user", absent.name, `${absent.reason}; check the name`);
}

/** Like a runner whose keeper cannot start, so that the node claims nothing and `why` says so. */
export function withoutStarts(runner: Runner, { taskUser }: LocalUsers): Runner {
  const problem = `its task_user ${taskUser?.name} cannot be looked up`;
  return {
    ...runner,
    status: () => ({ ...runner.status(), problem }),
    // The next recovery finds that the attempt never started, and releases it.
    launch() {},
    async open(stream, signal) {
      if (stream.start === undefined && runner.open) return runner.open(stream, signal);
      throw new BlanketError("KEEPER_UNAVAILABLE", `the node cannot start a command: ${problem}.`);
    },
  };
}

/** Replaces the node when `isDue` resolves. If the second cannot start, `over` has the error. */
export function restartingWhen(
  first: RunningNode,
  isDue: Promise<void>,
  start: () => Promise<RunningNode>,
): RunningNode {
  let node = first;
  let isStopping = false;
  let restarting: Promise<void> | undefined;

  async function restart(): Promise<void> {
    await first.stop();
    if (!isStopping) node = await start();
  }

  const secondOver = isDue
    .then(() => (restarting = restart()))
    .then(
      () => node.over,
      (error: BlanketError) => error,
    );
  return {
    ...first,
    over: Promise.race([first.over, secondOver]),
    runningTasks: () => node.runningTasks(),
    async stop() {
      isStopping = true;
      await Promise.allSettled([Promise.resolve(restarting)]);
      await node.stop();
    },
  };
}
