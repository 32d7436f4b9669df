import type { KeeperLine, StartLine } from "../contract/keeper/protocol.ts";
import type { Controls } from "./control/controls.ts";
import type { Journal } from "./journal.ts";
import type { Leases } from "./leases.ts";
import type { Limiter } from "./limits/limiter.ts";
import type { Monitor } from "./monitor.ts";
import type { Outputs } from "./output/outputs.ts";
import type { Spawner } from "./process/spawner.ts";
import type { RunTable } from "./run-table.ts";
import type { Run } from "./run.ts";
import type { StartQueue } from "./start-queue.ts";
import type { Terminator } from "./terminator.ts";
import type { Tombstones } from "./tombstones.ts";

/** What the parts of a keeper share. */
export interface KeeperState {
  readonly table: RunTable;
  readonly queue: StartQueue<StartLine>;
  readonly tombstones: Tombstones;
  readonly spawner: Spawner;
  readonly outputs: Outputs;
  readonly journal: Journal;
  readonly terminator: Terminator;
  readonly controls: Controls;
  readonly limiter: Limiter;
  readonly monitor: Monitor;
  /** Returns a new unguessable string. */
  readonly nonce: () => string;
  /** Queues a message for the next turn. If no daemon is connected, the next one will ask. */
  readonly report: (line: KeeperLine) => void;
  /** Flushes the journal and sends the queued messages. */
  readonly turn: () => void;
  /** Enforces the timeout, with or without a daemon. */
  readonly limitTime: (run: Run, leftMs: number) => void;
  readonly leases: Leases<Run>;
  /** Reports a start after a short delay, so that a brief run is reported only once. */
  readonly introduceSoon: (run: Run) => void;
}
