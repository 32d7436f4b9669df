// Has the node with a task's directory put its results, so that they cross the network only once.

import { type Actor, viewpointOf } from "../../core/access/owner.ts";
import { assertMayWrite } from "../../core/data/data-set.ts";
import {
  assertImportable,
  type ImportOrder,
  type ImportState,
  resultPath,
} from "../../core/data/import.ts";
import { BlanketError } from "../../core/errors.ts";
import { type NodeId, shortIdDigits } from "../../core/ids.ts";
import { holderOf, holdersOf, newestAttemptOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { whyDeleted } from "../../core/task/deletions.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import type { ImportRequest } from "../../ports/control/data-sets.ts";
import { assertReady } from "../base/session.ts";
import type { ImportHere } from "../data-sets/import.ts";
import type { PutDeps } from "../data-sets/put.ts";
import { findHolder, type ResultFilesDeps } from "../files/result-files.ts";
import { callNode } from "../membership/call-node.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Lookup } from "../replication/lookup.ts";

export type ImportDataDeps = PutDeps &
  ResultFilesDeps & {
    readonly lookup: Lookup;
    readonly presenter: TaskPresenter;
    readonly importHere: ImportHere;
  };

/** The last call also waits for the keepers, and for the voters of two records. */
const timeoutMs = 20_000;

export async function importData(
  deps: ImportDataDeps,
  actor: Actor,
  { name, task, path: given = "", shared = false, force = false }: ImportRequest,
): Promise<ImportState> {
  const { lookup, presenter, named, options } = deps;
  assertReady(deps);
  assertClusterSupports(deps, { requires: ["data-set", "data-version"] }, `the data set ${name}`);
  assertMayWrite(actor, name, named.get("data-set", name));
  const path = resultPath(given);
  const record = await lookup.dependency(task, viewpointOf(actor));
  const { id } = record;
  const { spec } = record.decided;
  assertImportable({ id, spec, state: presenter.stateOf(record) }, force);
  const { node, attempt } = await locate(deps, record).catch((error: unknown) => {
    throw withOutputsHint(record, error);
  });
  const { owner, scope, own, account } = actor;
  const order: ImportOrder = {
    actor: {
      owner,
      ...(scope && { scope }),
      ...(own && { own }),
      ...(account && { account }),
      ...(actor.task && { task: actor.task }),
    },
    name,
    shared,
    id,
    attempt,
    path,
    dataPaths: (spec.data ?? []).map((use) => use.path),
  };
  if (node === options.nodeId) return deps.importHere(order);
  const request = { kind: "import-data", order } as const;
  return (await callNode(deps, node, request, "importing-data", timeoutMs)).put;
}

/** Prefers the original to a copy, which may lack files, and may appear between two calls. */
async function locate(
  deps: ImportDataDeps,
  record: TaskRecord,
): Promise<{ readonly node: NodeId; readonly attempt: number }> {
  const { id } = record;
  const attempt = newestAttemptOf(record);
  const original = holderOf(record);
  const holders = holdersOf(record, attempt);
  if (original === undefined || holders.length === 0) {
    const why = whyDeleted(record, "files", deps.members.nameOf) ?? "it has no directory";
    const message = `${id.slice(0, shortIdDigits)} has no results: ${why}.`;
    throw new BlanketError("FILE_UNKNOWN", message, { id });
  }
  if (holders.includes(original) && deps.members.isAlive(original))
    return { node: original, attempt };
  return { node: await findHolder(deps, record, attempt, original), attempt };
}

/** Stored outputs are a tar file, which only `get` unpacks. */
function withOutputsHint(record: TaskRecord, error: unknown): unknown {
  if (!(error instanceof BlanketError) || finalOutcome(record)?.outputs === undefined) return error;
  const short = record.id.slice(0, shortIdDigits);
  const hint = `To use its declared outputs, run \`blanket get ${short} DIR --outputs\`, and then \`blanket data put NAME DIR\`.`;
  return new BlanketError(error.code, `${error.message} ${hint}`, error.details, error);
}
