import type { KeeperLine } from "../contract/keeper/protocol.ts";
import type { Journal } from "./journal.ts";
import type { Leases } from "./leases.ts";
import type { Spawner } from "./process/spawner.ts";
import type { RunTable } from "./run-table.ts";
import type { Run } from "./run.ts";
import type { Terminator } from "./terminator.ts";
import type { Tombstones } from "./tombstones.ts";

/** What the parts of a keeper share. */
export interface KeeperState {
  readonly table: RunTable;
  readonly tombstones: Tombstones;
  readonly spawner: Spawner;
  readonly journal: Journal;
  readonly terminator: Terminator;
  /** A text that nobody can guess, another one each time. */
  readonly nonce: () => string;
  /** Tells the daemon with the next turn; where there is none it will ask. */
  readonly report: (line: KeeperLine) => void;
  /** Writes and tells what has come about. */
  readonly turn: () => void;
  /** Ends it when its time is over, daemon or not. */
  readonly limitTime: (run: Run, leftMs: number) => void;
  readonly leases: Leases<Run>;
  /** Tells of a started run after a moment: one that ends within it is told of once. */
  readonly introduceSoon: (run: Run) => void;
}
