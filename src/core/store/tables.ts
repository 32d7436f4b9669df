import type { AccessToken } from "../access/access-token.ts";
import type { Sheet } from "../hours/sheet.ts";
import type { TaskId } from "../ids.ts";
import type { MemberUpdate } from "../membership/messages.ts";
import type { TaskRecord } from "../record/record.ts";
import type { RegisterState } from "../register/acceptor-state.ts";
import type { GoneIntervals } from "../register/gone.ts";
import type { StoredWorker } from "../worker.ts";
import type { JournalEntry } from "./journal.ts";

/**
 * The value type of each store table. Keys are ASCII and ordered by code unit.
 *
 * - `task`: `<task id>`
 * - `register`: `<task id>/<epoch>`: acceptor state
 * - `journal`: `<task id>/<attempt>`
 * - `gone`: `<origin>`: tombstones of that origin's deleted tasks
 * - `worker`: `<worker id>`
 * - `draft`: `<task id>`: an uncommitted task for which this node is a voter
 * - `pending`: `<task id>`: a submission whose idempotency key cannot be decided yet
 * - `member`: `<node id>`: the address book, including retired nodes
 * - `token`: `<token id>`: access tokens, including revoked ones
 * - `summary`: `<block number>`: summaries of ended tasks, from which a node starts
 * - `changed`: `<task id>`: the task has no summary, or an outdated one
 * - `hours`: `<day>/<sheet id>`: the owners' daily totals, from all nodes
 *
 * The keys of `meta`:
 * - `boot`: the number of starts (u32)
 * - `storeId`, `tokenKey`: hexadecimal strings
 * - `databaseId`: ties a store plug-in's database to one data directory
 * - `cluster`: id of the cluster that the tasks belong to
 * - `lostCluster`: id of the cluster that they came from, if its secret was lost
 * - `name`: the name under which the node was admitted
 * - `formerId`: the identity that damage replaced, until this node has met a member
 * - `workerNumber`: the last number assigned to a user's worker
 * - `pausedSlots`: the ids of the node's own slots that are paused, one on each line
 * - `cordoned`, `draining`, `leaving`, `synced`: 0 or 1
 * - `keysSealed`: the last key-space epoch that this node sealed
 * - `summaries`: the start up to which `summary` and `changed` are complete
 * - `hoursBoot`: the last start of a version that counts hours
 * - `hoursRunning`: the run time so far of long attempts, as JSON
 * - `schema`: the layout version, written by the store itself
 * - `corrupted`: set to 1 by the store if synced records were lost
 *
 * Creating a new identity deletes `corrupted`, which takes effect when the store is next opened.
 */
export interface StoreTables {
  readonly meta: string | number;
  readonly task: TaskRecord;
  readonly register: RegisterState;
  readonly journal: JournalEntry;
  readonly gone: GoneIntervals;
  readonly worker: StoredWorker;
  readonly draft: TaskRecord;
  readonly pending: TaskRecord;
  readonly member: MemberUpdate;
  readonly token: AccessToken;
  readonly summary: SummaryBlock;
  readonly changed: number;
  readonly hours: Sheet;
}
export type TableName = keyof StoreTables;

/**
 * The store's schema from its first shortened chain on. Older releases refuse to open it. They
 * would otherwise skip such records as damaged.
 */
export const shortChainsSchema = 3;

/** @see src/engine/replica/summaries/summary.ts */
export interface SummaryBlock {
  readonly ids: readonly TaskId[];
  readonly texts: readonly string[];
  readonly numbers: readonly number[];
}
