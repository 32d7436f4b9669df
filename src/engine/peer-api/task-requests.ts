import { supports } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import type { RpcResponse, NodeRequest, RpcRequest, TaskRequest } from "../../core/peer/rpc.ts";
import { answerComparison } from "../../core/reconcile/comparison.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { comparePositions } from "../../core/task/filter.ts";
import { tokensAfter } from "../access/token-sync.ts";
import type { Tokens } from "../access/tokens.ts";
import { createFrameMeasure, fitToFrame } from "../base/frame-size.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { canSettle, errorMessage, type Session } from "../base/session.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Leases } from "../consensus/leases.ts";
import type { Votes } from "../consensus/votes.ts";
import { handleHoursRequest, type HoursDeps, isHoursRequest } from "../hours/sync.ts";
import type { Members } from "../membership/members.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import { readRecords } from "../replica/read-records.ts";
import type { Replica } from "../replica/replica.ts";
import { dropDraft } from "../replication/drafts.ts";
import type { Merger } from "../replication/merge-records.ts";
import type { ChainShortener } from "../replication/shorten-chains.ts";
import type { Collector } from "../retention/collect.ts";
import type { ExpiredKeys } from "../retention/expired-keys.ts";
import { handleSeal } from "../submission/seal-keys.ts";
import type { NodeRequestHandler } from "./node-requests.ts";

interface TaskRequestsDeps extends HoursDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly trie: DigestTrie;
  readonly gone: GoneNumbers;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly votes: Votes;
  readonly leases: Leases;
  readonly keySpace: KeySpace;
  readonly tokens: Tokens;
  readonly collector: Collector;
  readonly expiredKeys: ExpiredKeys;
  readonly merger: Merger;
  readonly chainShortener: ChainShortener;
  readonly handleNodeRequest: NodeRequestHandler;
}

/**
 * Handles all RPCs from other nodes. Responds with `busy` while the store is unavailable, so that
 * the caller retries or tries another node.
 */
export type RequestHandler = (from: NodeId, request: RpcRequest) => Promise<RpcResponse>;

export function createRequestHandler(deps: TaskRequestsDeps): RequestHandler {
  return (from, request) => respond(deps, from, request);
}

/** They need no store, and people download results to make room on a full disk. */
const readsResults = new Set<RpcRequest["kind"]>(["log", "results", "tail"]);

async function respond(
  deps: TaskRequestsDeps,
  from: NodeId,
  request: RpcRequest,
): Promise<RpcResponse> {
  if (!canSettle(deps.session) && !readsResults.has(request.kind)) return { kind: "busy" };
  try {
    if (isHoursRequest(request)) return await handleHoursRequest(deps, request);
    return isNodeRequest(request)
      ? await deps.handleNodeRequest(from, request)
      : await handleTaskRequest(deps, from, request);
  } catch (error) {
    const { log } = deps.ports;
    log.warn("could not handle a request from a peer", { from, reason: errorMessage(error) });
    return { kind: "busy" };
  }
}

const nodeRequestKinds: Readonly<Record<NodeRequest["kind"], true>> = {
  log: true,
  results: true,
  hold: true,
  "keep-copy": true,
  "keep-tail": true,
  "keep-data": true,
  "import-data": true,
  tail: true,
  holding: true,
  account: true,
  directory: true,
  stamps: true,
  sources: true,
  retimable: true,
  wake: true,
  check: true,
  type: true,
  usage: true,
  sizes: true,
  gpus: true,
  commands: true,
  workers: true,
  "add-workers": true,
  "change-worker": true,
  checkpoint: true,
  keyring: true,
  leave: true,
  evacuation: true,
  "take-over": true,
  cordon: true,
  "test-channel": true,
  deliveries: true,
};

function isNodeRequest(request: RpcRequest): request is NodeRequest {
  return Object.hasOwn(nodeRequestKinds, request.kind);
}

async function handleTaskRequest(
  deps: TaskRequestsDeps,
  from: NodeId,
  request: TaskRequest,
): Promise<RpcResponse> {
  const { votes, leases, replica } = deps;
  switch (request.kind) {
    case "register": {
      // `busy` makes the proposer try other voters.
      if (!supportsDraft(deps, request.draft)) return { kind: "busy" };
      const known = await keyedTask(deps, request.draft);
      if (known !== undefined) return { kind: "records", records: [known] };
      const reply = await votes.answer(request.request, request.draft);
      return { kind: "register", reply };
    }
    case "commit": {
      const drafts = request.ids.map((id) => votes.drafts.get(id));
      await deps.merger.merge(drafts.filter((draft) => draft !== undefined));
      return { kind: "stored", ids: request.ids.filter((id) => isStored(deps, id)), gone: [] };
    }
    case "abandon":
      await dropDraft(deps, from, request);
      return { kind: "done" };
    case "store":
      return { kind: "stored", ...(await deps.merger.mergeWithoutWaiting(request.records)) };
    case "fetch": {
      // Skip expired tasks that could not be archived: peers do not need them, and they pile up.
      const ids = request.ids.filter((id) => !deps.collector.isPostponed(id));
      return { kind: "records", records: await readFrame(deps, ids) };
    }
    case "draft":
      return draftResponse(deps, request.id);
    case "find":
      return { kind: "records", records: await readFrame(deps, findIds(replica, request)) };
    case "compare":
      return compareResponse(deps, request.prefixes);
    case "seal":
      return handleSeal(deps, request);
    case "lease":
      return { kind: "lapsed", runs: leases.grant(from, request.runs) };
    case "learn-tokens":
      await deps.tokens.merge(request.tokens);
      return { kind: "done" };
    case "tokens":
      return { kind: "tokens", tokens: tokensAfter(deps, request.after) };
  }
}

function supportsDraft({ options }: TaskRequestsDeps, draft: TaskRecord | undefined): boolean {
  return supports(draft?.decided.spec ?? {}, options.features);
}

function draftResponse({ votes }: TaskRequestsDeps, id: TaskId): RpcResponse {
  const draft = votes.drafts.get(id);
  return { kind: "records", records: draft === undefined ? [] : [draft] };
}

/** Enough matches to show that an id prefix is ambiguous. */
const prefixMatchesMax = 3;

function findIds(
  { rows }: Replica,
  { prefix, name }: Extract<RpcRequest, { kind: "find" }>,
): readonly TaskId[] {
  // Newest first, because a dependency's name means the newest task.
  const named = (name === undefined ? [] : rows.byName(name))
    .flatMap((id) => rows.get(id) ?? [])
    .toSorted((a, b) => comparePositions(b, a))
    .slice(0, prefixMatchesMax)
    .map(({ id }) => id);
  return [...new Set([...rows.byPrefix(prefix, prefixMatchesMax), ...named])];
}

function isStored({ replica }: TaskRequestsDeps, id: TaskId): boolean {
  return replica.rows.get(id) !== undefined || replica.removed.has(id);
}

/** The existing task for the draft's key, if this node has it. No vote is needed in that case. */
async function keyedTask(
  deps: TaskRequestsDeps,
  draft: TaskRecord | undefined,
): Promise<TaskRecord | undefined> {
  if (draft?.decided.spec.key === undefined) return undefined;
  await deps.expiredKeys.dropPredecessor(draft);
  // A pending submission is not the key's task. Check now: one may have been added during the
  // await.
  return deps.pendingSubmissions.has(draft.id) ? undefined : deps.replica.fetch(draft.id);
}

/** Kept small, because records that do not fit in the frame are read again for the next request. */
const readBatchSize = 8;

/** Reads the local records for `ids` until a frame is full. The caller requests the rest again. */
async function readFrame(
  deps: TaskRequestsDeps,
  ids: readonly TaskId[],
): Promise<readonly TaskRecord[]> {
  const fits = createFrameMeasure();
  const records: TaskRecord[] = [];
  for (let next = 0; next < ids.length; next += readBatchSize) {
    const read = await readRecords(deps, ids.slice(next, next + readBatchSize));
    for (const record of read.map(fitToFrame)) {
      deps.chainShortener.consider(record);
      if (!fits(record)) return records;
      records.push(record);
    }
  }
  return records;
}

function compareResponse(
  { trie, replica }: TaskRequestsDeps,
  prefixes: readonly string[],
): RpcResponse {
  const branches = answerComparison(trie, prefixes);
  return { kind: "branches", branches, ...(replica.damaged.size > 0 && { hasDamaged: true }) };
}
