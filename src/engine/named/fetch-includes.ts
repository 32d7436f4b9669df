import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { createTimer } from "../base/timer.ts";
import { fetchBlobs } from "../files/fetch-blobs.ts";
import type { Members } from "../membership/members.ts";
import type { NamedIndex } from "../replica/named-index.ts";

interface IncludeFetcherDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly named: NamedIndex;
}

const retryMs = 5_000;

/**
 * Copies the included files of cluster types to this node ahead of their use, so that it can run
 * the types when the nodes that first had the files are gone.
 */
export function createIncludeFetcher(deps: IncludeFetcherDeps): Loop {
  const { ports, options, named } = deps;
  const wanted = new Map<string, TaskRecord>();
  const timer = createTimer(ports.clock);
  let [isStarted, isBusy] = [false, false];

  async function fetchAll(): Promise<void> {
    isBusy = true;
    // The loop also visits the entries that are added meanwhile.
    for (const [name, record] of wanted) {
      const isComplete = await fetchIncludes(deps, record).catch(() => false);
      if (isComplete && wanted.get(name) === record) wanted.delete(name);
    }
    isBusy = false;
    fetchAfter(retryMs);
  }

  function fetchAfter(delayMs: number): void {
    if (isStarted && !isBusy && wanted.size > 0) timer.set(delayMs, () => void fetchAll());
  }

  named.onChange("type", (name, record) => {
    wanted.delete(name);
    if (options.acceptClusterTypes === false || record.decided.spec.files.length === 0) return;
    wanted.set(name, record);
    fetchAfter(0);
  });
  return {
    start() {
      isStarted = true;
      fetchAfter(0);
    },
    stop() {
      isStarted = false;
      timer.clear();
    },
  };
}

async function fetchIncludes(deps: IncludeFetcherDeps, record: TaskRecord): Promise<boolean> {
  const { files } = record.decided.spec;
  await fetchBlobs(deps, files, votersOf(record));
  const found = await Promise.all(files.map(({ sha256 }) => deps.ports.files.hasBlob(sha256)));
  return found.every(Boolean);
}
