// The last check of a task's data before its start, and who can reach that on disk.

import { runsAs } from "../../core/access/person.ts";
import { type DataVersion, folderOf, isShared, whyClosedTo } from "../../core/data/data-set.ts";
import { whySuperseded } from "../../core/data/superseded.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import { createWorkQueue, type WorkQueue } from "../base/work-queue.ts";
import type { DataTrees } from "../data-trees/trees.ts";
import type { Prepared, StartHook } from "../execution/start-hooks.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import { lineageOf } from "./lineage.ts";

interface DataGateDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly dataIndex: DataIndex;
  readonly dataTrees: DataTrees;
}

export interface DataGate extends Loop, Resettable {
  readonly startHook: StartHook;
}

const retryMs = 60_000;

export function createDataGate(deps: DataGateDeps): DataGate {
  const { ports, named, dataIndex, dataTrees } = deps;
  const turns = createKeyedQueue<string>();
  const admit = (version: DataVersion): Promise<void> => {
    const folder = folderOf(version.tree);
    return turns.run(folder, async () => ports.data.admit(folder, await readerOf(deps, version)));
  };

  // A data set may no longer be shared.
  const queue: WorkQueue<string> = createWorkQueue<string>(deps, {
    name: "data_readers",
    concurrency: 1,
    async work(name) {
      const folders = new Set(dataTrees.all().map(({ tree }) => folderOf(tree)));
      for (const version of dataIndex.versionsOf(name))
        if (folders.delete(folderOf(version.tree))) await admit(version);
      return undefined;
    },
    onError(error, name) {
      ports.log.warn("failed to set the readers of a data set", { name, error });
      return retryMs;
    },
    scan: () => named.all("data-set").forEach(({ name }) => queue.add(name)),
  });
  named.onChange("data-set", queue.add);
  dataIndex.onVersion((after, before) => after && !before && queue.add(after.name));

  return {
    ...queue,
    startHook({ task }) {
      if (task.working.decided.spec.data === undefined) return undefined;
      return prepare(deps, task.working, admit).catch((error: unknown) => {
        return { kind: "unprepared", cause: "unprepared", text: errorMessage(error) };
      });
    },
  };
}

async function prepare(
  { replica, named, dataIndex, dataTrees }: DataGateDeps,
  record: TaskRecord,
  admit: (version: DataVersion) => Promise<void>,
): Promise<Prepared> {
  const { spec } = record.decided;
  const lineage = [record, ...lineageOf(replica, spec.member?.group)];
  for (const use of spec.data ?? []) {
    if (dataIndex.isGone(use))
      return { kind: "failed", reason: `its data set ${referenceText(use)} was removed.` };
    const version = dataIndex.find(use);
    if (version === undefined) return { kind: "incomplete" };
    const reason =
      whyClosedTo(runsAs(spec), named.get("data-set", use.name), version) ??
      whySuperseded(use, dataIndex.versionsOf(use.name), lineage);
    if (reason !== undefined) return { kind: "failed", reason };
    await dataTrees.checkIfSuspect(version.tree);
    if (!dataTrees.use(version.tree)) return { kind: "unstarted" };
    await admit(version);
  }
  return { kind: "ready" };
}

async function readerOf({ ports, options, named }: DataGateDeps, version: DataVersion) {
  const { name, account } = version;
  const isOpen = account === undefined && !options.hasAccounts;
  if (isOpen || isShared(named.get("data-set", name), version)) return "all";
  const user =
    account === undefined ? ports.accounts?.taskUser : await ports.accounts?.find(account);
  return user ? { userId: user.userId } : "none";
}
