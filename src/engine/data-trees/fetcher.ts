import type { ManifestBlob } from "../../core/data/data-set.ts";
import type { Wanted } from "../../core/data/wanted.ts";
import { BlanketError, errnoOf, undefinedIf } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { DataTransfer } from "../../core/membership/data-facts.ts";
import { sleep } from "../../core/sleep.ts";
import type { DataTree } from "../../core/spec/data-use.ts";
import type { Loop } from "../base/lifecycle.ts";
import { errorMessage } from "../base/session.ts";
import type { FetchBlobsDeps } from "../files/fetch-blobs.ts";
import { readRemote } from "../files/remote-files.ts";
import type { Intake } from "./intake.ts";
import type { Manifests } from "./manifests.ts";
import type { DataTrees } from "./trees.ts";

interface FetcherDeps extends FetchBlobsDeps {
  readonly manifests: Manifests;
  readonly dataTrees: DataTrees;
}

export interface FetchOrder {
  readonly tree: DataTree;
  readonly manifest: ManifestBlob;
  /** The nodes to ask, best first. They may still be getting the files themselves. */
  readonly sources: readonly NodeId[];
}

export type FetchProgress = Omit<DataTransfer, "id">;

/** Gets trees from other nodes, each once at a time. */
export interface DataFetcher extends Loop {
  /**
   * Begins the transfer, or keeps it going: it ends some seconds after the last call. Resolves at
   * its end, and never rejects. One that has failed begins again only after a pause.
   */
  fetch(order: FetchOrder): Promise<void>;
  /** The transfers that are running or have just failed. */
  transfers(): ReadonlyMap<DataTree, FetchProgress>;
  /** Called when one begins or ends. */
  onChange(listener: () => void): void;
}

interface Job {
  order: FetchOrder;
  /** These two are monotonic. */
  wantedUntil: number;
  movedAt: number;
  totalBytes: number;
  intake?: Intake | undefined;
  problem?: string;
  ended?: Promise<void>;
}

const wantedMs = 20_000;
const failurePauseMs = 30_000;
const stalledMs = 10_000;
/** How soon it asks again. A source that has just sent files is probably getting the next ones. */
const askAgainMs = { moving: 50, stalled: 1_000 };

export function createDataFetcher(deps: FetcherDeps): DataFetcher {
  const { clock, log } = deps.ports;
  const jobs = new Map<DataTree, Job>();
  const listeners: (() => void)[] = [];
  let isStopped = false;

  function changed(): void {
    for (const listener of listeners) listener();
  }

  function end(tree: DataTree): void {
    jobs.delete(tree);
    changed();
  }

  function begin(order: FetchOrder): Job {
    const { tree } = order;
    const now = clock.monotonic();
    const job: Job = { order, wantedUntil: now + wantedMs, movedAt: now, totalBytes: 0 };
    const isWanted = (): boolean => !isStopped && clock.monotonic() < job.wantedUntil;
    jobs.set(tree, job);
    job.ended = run(deps, job, isWanted).then(
      () => end(tree),
      (error: unknown) => {
        log.warn("failed to fetch a data set", { tree, error });
        job.problem = errorMessage(error);
        clock.after(failurePauseMs, () => end(tree));
        changed();
      },
    );
    changed();
    return job;
  }

  function progressOf({ intake, totalBytes, movedAt, problem }: Job): FetchProgress {
    const bytes = { totalBytes, missingBytes: intake?.missingBytes() ?? totalBytes };
    if (problem !== undefined) return { state: "failed", ...bytes, problem };
    return { state: clock.monotonic() - movedAt < stalledMs ? "fetching" : "stalled", ...bytes };
  }

  return {
    async fetch(order) {
      if (isStopped || deps.dataTrees.isWhole(order.tree)) return;
      const job = jobs.get(order.tree) ?? begin(order);
      job.order = order;
      job.wantedUntil = clock.monotonic() + wantedMs;
      await job.ended;
    },
    transfers: () => new Map(Array.from(jobs, ([tree, job]) => [tree, progressOf(job)])),
    onChange: (listener) => void listeners.push(listener),
    start: () => void (isStopped = false),
    stop: () => void (isStopped = true),
  };
}

async function run(deps: FetcherDeps, job: Job, isWanted: () => boolean): Promise<void> {
  const { clock } = deps.ports;
  /** Work on the local disk does not count as a stall. */
  async function working<T>(work: Promise<T>): Promise<T> {
    const { movedAt } = job;
    job.movedAt = Infinity;
    const result = await work;
    job.movedAt = job.intake === undefined ? clock.monotonic() : movedAt;
    return result;
  }
  while (isWanted()) {
    const { tree, manifest: blob, sources } = job.order;
    const manifest = await deps.manifests
      .obtain(tree, blob, sources)
      .catch(undefinedIf("NODE_AWAY"));
    if (manifest !== undefined) {
      job.totalBytes = manifest.bytes;
      const filling = await working(deps.dataTrees.fill(tree, manifest));
      if (filling === undefined) return;
      job.intake = filling;
      await pullAll(deps, job, filling, isWanted);
      if (filling.wanted() === undefined) await working(filling.finish());
      return;
    }
    await sleep(clock, askAgainMs.stalled);
  }
}

async function pullAll(deps: FetcherDeps, job: Job, intake: Intake, isWanted: () => boolean) {
  const { clock } = deps.ports;
  function goesOn(): boolean {
    job.movedAt = clock.monotonic();
    return isWanted();
  }
  for (let wanted = intake.wanted(); wanted && isWanted(); wanted = intake.wanted()) {
    if (await pull(deps, intake, { ...job.order, wanted }, goesOn)) continue;
    const isMoving = clock.monotonic() - job.movedAt < stalledMs;
    await sleep(clock, isMoving ? askAgainMs.moving : askAgainMs.stalled);
  }
}

/**
 * Asks the sources in turn for files of `tree`, which may be another than the intake's, until one
 * has sent something of use. Returns whether one did. `goesOn` is called for each chunk.
 * @throws STORE_UNAVAILABLE
 */
export async function pull(
  deps: FetchBlobsDeps,
  intake: Intake,
  { tree, sources, wanted }: Pick<FetchOrder, "tree" | "sources"> & { readonly wanted: Wanted },
  goesOn: () => boolean = () => true,
): Promise<boolean> {
  const { ports, options, members } = deps;
  async function* from(node: NodeId): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of readRemote(deps, node, { kind: "data", tree, ...wanted })) {
        if (!goesOn()) return;
        yield chunk;
      }
    } catch (cause) {
      // The writer must not take it for an error of its own disk.
      throw new BlanketError("PEER_UNREACHABLE", errorMessage(cause), {}, cause);
    }
  }
  const before = intake.missingBytes();
  for (const node of sources.filter((each) => each !== options.nodeId && members.isAlive(each))) {
    await intake.receive(from(node)).catch((error: unknown) => {
      if (errnoOf(error) === "STORE_UNAVAILABLE") throw error;
      ports.log.debug("a node did not send the files of a data set", { node, tree, error });
    });
    if (intake.missingBytes() < before) return true;
  }
  return false;
}
