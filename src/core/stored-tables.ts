import type { AccessToken } from "./access/access-token.ts";
import type { JournalEntry } from "./journal.ts";
import type { MemberUpdate } from "./membership/messages.ts";
import type { RegisterState } from "./register/acceptor-state.ts";
import type { GoneIntervals } from "./register/gone.ts";
import type { TaskRecord } from "./task/record.ts";
import type { StoredWorker } from "./worker.ts";

/**
 * What each table of the store holds, by key. Keys are ASCII and ordered by code unit.
 *
 * - `meta`: `boot` (u32 as number), `storeId` (hex), `cluster` (id of the cluster whose tasks these
 *   are), `lostCluster` (id of the one that they are from, where its secret was lost), `name`
 *   (under which the node has settled), `tokenKey` (hex), `workerNumber` (last given to a worker of
 *   users), `cordoned` and `synced` (0 or 1), `keysSealed` (the last epoch of the key space that
 *   this node sealed); the store itself writes `schema` (number of its layout) and `corrupted` (1:
 *   synced records were lost). Who mints a new identity after that deletes `corrupted`; it counts
 *   from the next opening.
 * - `task`: `<task id>`
 * - `register`: `<task id>/<epoch>`
 * - `journal`: `<task id>/<attempt>`
 * - `gone`: `<origin>`: the numbers collected of that origin
 * - `worker`: `<worker id>`
 * - `draft`: `<task id>`: a task that this node votes on, and of which nobody has said yet that it
 *   counts
 * - `pending`: `<task id>`: a submission whose key can't be decided now
 * - `member`: `<node id>`: the address book, and who was retired
 * - `token`: `<token id>`: who may ask, revoked ones included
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
}
/** The name of a table. */
export type TableName = keyof StoreTables;
