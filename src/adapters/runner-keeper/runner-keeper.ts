import { readFileSync } from "node:fs";
import process from "node:process";

import type { RunUser } from "../../contract/keeper/as-user.ts";
import type { RunName } from "../../contract/keeper/line-fields.ts";
import type { TaskId } from "../../core/ids.ts";
import type { EnforcementMode } from "../../core/resources/enforcement.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { Runner, RunnerListener, RunnerStatus } from "../../ports/runner.ts";
import { createJointInquiries } from "./ask-keepers.ts";
import { sayRecovered } from "./connect.ts";
import {
  checkSoon,
  createKeeperPool,
  currentKeeper,
  keeperOf,
  type KeeperPool,
  startPool,
  stopPool,
} from "./keeper-pool.ts";
import { openStream } from "./open-stream.ts";
import { acknowledge, extend, launch, measure, retime, stop, withdraw } from "./requests.ts";
import type { RunnerState } from "./runner-state.ts";

export interface KeeperRunnerOptions {
  /** Absolute. The keeper's socket, journal and log are in `keeper/` below it. */
  readonly dataDirectory: string;
  /** Absolute path of the keeper's program, in source or compiled. */
  readonly keeperEntry: string;
  /** The Node.js that runs the keeper. Defaults to the one that runs this process. */
  readonly nodeBinary?: string;
  /** The daemon's LD_LIBRARY_PATH, which that Node.js may need to start. */
  readonly libraryPath?: string | undefined;
  /** Runs every command as this user. The daemon must be root. */
  readonly user?: RunUser | undefined;
  /** What tasks inherit from the node. With its PATH, they also get `~/.local/bin`. */
  readonly inherited?: Readonly<Record<string, string>>;
  /** Defaults to `auto`. */
  readonly enforcement?: EnforcementMode;
  /** `--fork` disables koffi. */
  readonly keeperFlags?: readonly string[];
}

/** Implements the Runner port with keeper processes, which start tasks and outlive the daemon. */
export function createKeeperRunner(
  deps: { readonly clock: Clock; readonly log: Log },
  { nodeBinary = process.execPath, keeperFlags = [], ...paths }: KeeperRunnerOptions,
): Runner {
  const { listener, listen } = createListeners();
  let bootId: string | undefined;
  const inquiries = createJointInquiries(() => listener);
  const pool = createKeeperPool(deps, { ...paths, nodeBinary, keeperFlags }, inquiries.listener);
  return {
    listen,
    launch: (request) => launch(keeperOf(pool, request) ?? currentKeeper(pool), request),
    withdraw: () => pool.keepers.forEach(withdraw),
    inquire: (id, attempt) => inquiries.ask(pool.keepers, { id, attempt }),
    stop(id, attempt, graceMs) {
      for (const keeper of recipients(pool, { id, attempt }))
        stop(keeper, { id, attempt }, graceMs);
    },
    extend(id, attempt, leaseMs) {
      for (const keeper of recipients(pool, { id, attempt })) {
        extend(keeper, { id, attempt }, leaseMs);
      }
    },
    ...streamCalls(pool),
    async usage(id, attempt) {
      const keeper = keeperOf(pool, { id, attempt });
      return keeper && measure(keeper, { id, attempt });
    },
    acknowledge(id, attempt) {
      // An inquiry may have voided the attempt in several keepers. The others ignore this.
      for (const keeper of pool.keepers) acknowledge(keeper, { id, attempt });
      checkSoon(pool);
    },
    recovered() {
      pool.isRecovered = true;
      for (const keeper of pool.keepers) {
        keeper.isRecovered = true;
        sayRecovered(keeper);
      }
      checkSoon(pool);
    },
    kernelBootId() {
      bootId ??= readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
      return bootId;
    },
    status: () => statusOf(pool),
    start: () => startPool(pool),
    disconnect: () => stopPool(pool),
  };
}

function isAble({ link }: RunnerState): boolean {
  return link?.hello()?.streams !== false;
}

function streamCalls(pool: KeeperPool): Required<Pick<Runner, "canRetime" | "retime" | "open">> {
  return {
    canRetime: (id, attempt) => isAble(keeperOf(pool, { id, attempt }) ?? currentKeeper(pool)),
    retime(id, attempt, timeoutMs) {
      for (const keeper of recipients(pool, { id, attempt }))
        retime(keeper, { id, attempt }, Math.ceil(timeoutMs));
    },
    open(stream, signal) {
      const { endsWith, ...untied } = stream;
      const own = keeperOf(pool, endsWith ?? stream);
      // Another keeper would take the attempt, which it does not know, for one that has ended.
      if (own && !isAble(own)) return openStream(currentKeeper(pool), untied, signal);
      return openStream(own ?? currentKeeper(pool), stream, signal);
    },
  };
}

/** The keeper that has the attempt, or else all of them: a keeper ignores an unknown attempt. */
function recipients(pool: KeeperPool, name: RunName): readonly RunnerState[] {
  const keeper = keeperOf(pool, name);
  return keeper === undefined ? pool.keepers : [keeper];
}

/** Routes each report to the listener that owns the attempt, or else to the main one. */
function createListeners(): Pick<Runner, "listen"> & { readonly listener: RunnerListener } {
  let main: RunnerListener | undefined;
  const owners: (readonly [RunnerListener, (id: TaskId, attempt: number) => boolean])[] = [];
  const of = (id: TaskId, attempt: number): RunnerListener | undefined =>
    owners.find(([, owns]) => owns(id, attempt))?.[0] ?? main;
  return {
    listen(listener, owns) {
      if (owns === undefined) main = listener;
      else owners.push([listener, owns]);
    },
    listener: {
      started: (id, attempt, pid, at) => of(id, attempt)?.started(id, attempt, pid, at),
      ended: (id, attempt, end) => of(id, attempt)?.ended(id, attempt, end),
      voided: (id, attempt, reason) => of(id, attempt)?.voided(id, attempt, reason),
      problemChanged: () => main?.problemChanged?.(),
    },
  };
}

function statusOf(pool: KeeperPool): RunnerStatus {
  const { link, problem, enforcement } = currentKeeper(pool);
  const hello = link?.hello();
  const finishing = pool.keepers.length - 1;
  return {
    connected: hello !== undefined,
    keeperPid: hello?.pid ?? null,
    keeperVersion: hello?.version ?? null,
    spawner: hello?.spawner ?? null,
    running: pool.keepers.reduce((sum, { held }) => sum + held.count(), 0),
    ...(hello === undefined || enforcement === undefined ? {} : { enforcement }),
    ...(problem === undefined ? {} : { problem }),
    ...(finishing === 0 ? {} : { finishing }),
  };
}
