import type { NodeId, TaskId } from "../../core/ids.ts";
import type { RpcResponse, NodeRequest, RpcRequest, TaskRequest } from "../../core/peer/rpc.ts";
import { answerComparison } from "../../core/reconcile/comparison.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { tokensAfter } from "../access/token-sync.ts";
import { createFrameMeasure, fitToFrame } from "../base/frame-size.ts";
import { canSettle, errorMessage, type EngineContext } from "../context.ts";
import { readRecords } from "../replica/read-records.ts";
import { dropDraft } from "../replication/drafts.ts";
import { mergeWithoutWaiting, mergeRecords } from "../replication/merge-records.ts";
import { isArchiveRetryPending } from "../retention/collect.ts";
import { dropExpiredKey } from "../retention/expired-keys.ts";
import { answerSeal } from "../submission/move-key-space.ts";
import { handleNodeRequest, type NodeRequestDeps } from "./node-requests.ts";

/**
 * Answers what other nodes ask: as a voter, and as one that holds the same tasks. `busy` while
 * nothing can be stored or read: the asker turns to others, or asks again.
 */
export async function respond(
  hands: NodeRequestDeps,
  from: NodeId,
  question: RpcRequest,
): Promise<RpcResponse> {
  const { context } = hands;
  if (!canSettle(context.session)) return { kind: "busy" };
  try {
    return isForNode(question)
      ? await handleNodeRequest(hands, from, question)
      : await handleTaskRequest(context, from, question);
  } catch (error) {
    const { log } = context.ports;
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
  context: EngineContext,
  from: NodeId,
  question: TaskRequest,
): Promise<RpcResponse> {
  const { votes, leases, trie, replica } = context;
  switch (question.kind) {
    case "register": {
      const known = await keyedTask(context, question.draft);
      if (known !== undefined) return { kind: "records", records: [known] };
      const reply = await votes.answer(question.request, question.draft);
      return { kind: "register", reply };
    }
    case "commit": {
      const drafts = question.ids.map((id) => votes.drafts.get(id));
      await mergeRecords(
        context,
        drafts.filter((draft) => draft !== undefined),
      );
      return { kind: "stored", ids: question.ids.filter((id) => isHere(context, id)), gone: [] };
    }
    case "abandon":
      await dropDraft(context, from, question);
      return { kind: "done" };
    case "store":
      return { kind: "stored", ...(await mergeWithoutWaiting(context, question.records)) };
    case "fetch": {
      // What is over for all others is nothing to them, and could be very many.
      const ids = question.ids.filter((id) => !isArchiveRetryPending(context, id));
      return { kind: "records", records: await readFrame(context, ids) };
    }
    case "draft": {
      const draft = votes.drafts.get(question.id);
      return { kind: "records", records: draft === undefined ? [] : [draft] };
    }
    case "find": {
      const ids = replica.rows.byPrefix(question.prefix, foundMax);
      return { kind: "records", records: await readFrame(context, ids) };
    }
    case "compare":
      return { kind: "branches", branches: answerComparison(trie, question.prefixes) };
    case "seal":
      return answerSeal(context, question);
    case "lease":
      return { kind: "lapsed", runs: leases.grant(from, question.runs) };
    case "learn-tokens":
      await context.tokens.merge(question.tokens);
      return { kind: "done" };
    case "tokens":
      return { kind: "tokens", tokens: tokensAfter(context, question.after) };
  }
}

/** Enough to tell that a beginning of an id is ambiguous. */
const foundMax = 3;

function isHere({ replica }: EngineContext, id: TaskId): boolean {
  return replica.rows.get(id) !== undefined || replica.removed.has(id);
}

/** The task of a key, where it is known here: then there is nothing to decide about. */
async function keyedTask(
  context: EngineContext,
  draft: TaskRecord | undefined,
): Promise<TaskRecord | undefined> {
  if (draft?.decided.spec.key === undefined) return undefined;
  await dropExpiredKey(context, draft);
  // A submission that waits for the key here, perhaps since a moment ago, is not its task.
  return context.pendingSubmissions.has(draft.id) ? undefined : context.replica.fetch(draft.id);
}

/** Few: of what is read and does not fit, all is read again. */
const readAtOnce = 8;

/** What is here of these tasks, until a frame is full: the asker asks again for the others. */
async function readFrame(
  context: EngineContext,
  ids: readonly TaskId[],
): Promise<readonly TaskRecord[]> {
  const fits = createFrameMeasure();
  const records: TaskRecord[] = [];
  for (let next = 0; next < ids.length; next += readAtOnce) {
    const read = await readRecords(context, ids.slice(next, next + readAtOnce));
    for (const record of read.map(fitToFrame)) {
      if (!fits(record)) return records;
      records.push(record);
    }
  }
  return records;
}
