import { supports } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import type { RpcResponse, NodeRequest, RpcRequest, TaskRequest } from "../../core/peer/rpc.ts";
import { answerComparison } from "../../core/reconcile/comparison.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { tokensAfter } from "../access/token-sync.ts";
import type { Tokens } from "../access/tokens.ts";
import { createFrameMeasure, fitToFrame } from "../base/frame-size.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { canSettle, errorMessage, type Session } from "../base/session.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Leases } from "../consensus/leases.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Members } from "../membership/members.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import { readRecords } from "../replica/read-records.ts";
import type { Replica } from "../replica/replica.ts";
import { dropDraft } from "../replication/drafts.ts";
import type { Merger } from "../replication/merge-records.ts";
import type { Collector } from "../retention/collect.ts";
import type { ExpiredKeys } from "../retention/expired-keys.ts";
import { answerSeal } from "../submission/seal-keys.ts";
import type { NodeRequestHandler } from "./node-requests.ts";

interface TaskRequestsDeps {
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
  readonly handleNodeRequest: NodeRequestHandler;
}

export type RequestHandler = (from: NodeId, request: RpcRequest) => Promise<RpcResponse>;

export function createRequestHandler(deps: TaskRequestsDeps): RequestHandler {
  return (from, request) => respond(deps, from, request);
}

/**
 * Answers what other nodes ask: as a voter, and as one that holds the same tasks. `busy` while
 * nothing can be stored or read: the asker turns to others, or asks again.
 */
async function respond(
  deps: TaskRequestsDeps,
  from: NodeId,
  question: RpcRequest,
): Promise<RpcResponse> {
  if (!canSettle(deps.session)) return { kind: "busy" };
  try {
    return isForNode(question)
      ? await deps.handleNodeRequest(from, question)
      : await handleTaskRequest(deps, from, question);
  } catch (error) {
    const { log } = deps.ports;
    log.warn("a question could not be answered", { from, reason: errorMessage(error) });
    return { kind: "busy" };
  }
}

const nodeRequestKinds: Readonly<Record<NodeRequest["kind"], true>> = {
  log: true,
  results: true,
  hold: true,
  check: true,
  type: true,
  workers: true,
  "add-workers": true,
  "change-worker": true,
  checkpoint: true,
  cordon: true,
};

function isForNode(question: RpcRequest): question is NodeRequest {
  return Object.hasOwn(nodeRequestKinds, question.kind);
}

async function handleTaskRequest(
  deps: TaskRequestsDeps,
  from: NodeId,
  question: TaskRequest,
): Promise<RpcResponse> {
  const { votes, leases, trie, replica } = deps;
  switch (question.kind) {
    case "register": {
      // The proposer then turns to other voters.
      if (!supports(question.draft?.decided.spec ?? {}, deps.options.features))
        return { kind: "busy" };
      const known = await keyedTask(deps, question.draft);
      if (known !== undefined) return { kind: "records", records: [known] };
      const reply = await votes.answer(question.request, question.draft);
      return { kind: "register", reply };
    }
    case "commit": {
      const drafts = question.ids.map((id) => votes.drafts.get(id));
      await deps.merger.merge(drafts.filter((draft) => draft !== undefined));
      return { kind: "stored", ids: question.ids.filter((id) => isHere(deps, id)), gone: [] };
    }
    case "abandon":
      await dropDraft(deps, from, question);
      return { kind: "done" };
    case "store":
      return { kind: "stored", ...(await deps.merger.mergeWithoutWaiting(question.records)) };
    case "fetch": {
      // What is over for all others is nothing to them, and could be very many.
      const ids = question.ids.filter((id) => !deps.collector.isArchiveRetryPending(id));
      return { kind: "records", records: await readFrame(deps, ids) };
    }
    case "draft": {
      const draft = votes.drafts.get(question.id);
      return { kind: "records", records: draft === undefined ? [] : [draft] };
    }
    case "find": {
      const ids = replica.rows.byPrefix(question.prefix, foundMax);
      return { kind: "records", records: await readFrame(deps, ids) };
    }
    case "compare":
      return { kind: "branches", branches: answerComparison(trie, question.prefixes) };
    case "seal":
      return answerSeal(deps, question);
    case "lease":
      return { kind: "lapsed", runs: leases.grant(from, question.runs) };
    case "learn-tokens":
      await deps.tokens.merge(question.tokens);
      return { kind: "done" };
    case "tokens":
      return { kind: "tokens", tokens: tokensAfter(deps, question.after) };
  }
}

/** Enough to tell that a beginning of an id is ambiguous. */
const foundMax = 3;

function isHere({ replica }: TaskRequestsDeps, id: TaskId): boolean {
  return replica.rows.get(id) !== undefined || replica.removed.has(id);
}

/** The task of a key, where it is known here: then there is nothing to decide about. */
async function keyedTask(
  deps: TaskRequestsDeps,
  draft: TaskRecord | undefined,
): Promise<TaskRecord | undefined> {
  if (draft?.decided.spec.key === undefined) return undefined;
  await deps.expiredKeys.dropPredecessor(draft);
  // A submission that waits for the key here, perhaps since a moment ago, is not its task.
  return deps.pendingSubmissions.has(draft.id) ? undefined : deps.replica.fetch(draft.id);
}

/** Few: of what is read and does not fit, all is read again. */
const readAtOnce = 8;

/** What is here of these tasks, until a frame is full: the asker asks again for the others. */
async function readFrame(
  deps: TaskRequestsDeps,
  ids: readonly TaskId[],
): Promise<readonly TaskRecord[]> {
  const fits = createFrameMeasure();
  const records: TaskRecord[] = [];
  for (let next = 0; next < ids.length; next += readAtOnce) {
    const read = await readRecords(deps, ids.slice(next, next + readAtOnce));
    for (const record of read.map(fitToFrame)) {
      if (!fits(record)) return records;
      records.push(record);
    }
  }
  return records;
}
