// What other nodes ask of this node's trees.

import { BlanketError } from "../../core/errors.ts";
import type { BulkRequest } from "../../core/peer/bulk.ts";
import type { NodeRequest, RpcResponse } from "../../core/peer/rpc.ts";
import { sleep } from "../../core/sleep.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { DataFetcher } from "./fetcher.ts";
import type { Manifests } from "./manifests.ts";
import type { DataTrees } from "./trees.ts";

export interface ServeDataDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly manifests: Manifests;
  readonly dataTrees: DataTrees;
  readonly dataFetcher: DataFetcher;
}

/** Undefined if this node has no file of the tree. */
export async function serveData(
  { manifests, dataTrees }: ServeDataDeps,
  { tree, ...wanted }: Extract<BulkRequest, { kind: "data" }>,
): Promise<AsyncIterable<Uint8Array> | undefined> {
  const manifest = await manifests.ofTree(tree);
  return manifest && dataTrees.read(tree, manifest, wanted);
}

/** The response waits this long for the end of the transfer. */
const waitMs = 500;

/** Gets the tree, and pins it for the record that will name this node as a keeper. */
export async function keepData(
  deps: ServeDataDeps,
  request: Extract<NodeRequest, { kind: "keep-data" }>,
): Promise<Extract<RpcResponse, { kind: "keeping-data" }>> {
  const { ports, options, session, dataTrees, dataFetcher } = deps;
  const { tree } = request;
  assertReady(deps);
  if (session.isLeaving) throw new BlanketError("NODE_STOPPING", `${options.name} is leaving.`);
  dataTrees.pin(tree);
  if (!dataTrees.use(tree))
    await Promise.race([dataFetcher.fetch(request), sleep(ports.clock, waitMs)]);
  if (dataTrees.isWhole(tree)) return { kind: "keeping-data", state: "whole", missingBytes: 0 };
  const { state = "fetching", missingBytes = 0, problem } = dataFetcher.transfers().get(tree) ?? {};
  if (state === "failed") throw new BlanketError("STORE_UNAVAILABLE", problem ?? "");
  return { kind: "keeping-data", state, missingBytes };
}
