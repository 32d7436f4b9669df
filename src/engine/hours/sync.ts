import type { Sheet, SheetId } from "../../core/hours/sheet.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { HoursRequest, RpcResponse } from "../../core/peer/rpc.ts";
import {
  answerComparison,
  type Differences,
  startComparison,
  stepComparison,
} from "../../core/reconcile/comparison.ts";
import { firstThatFit } from "../base/frame-size.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { canSettle, errorMessage, type Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import type { HoursMeter } from "./meter.ts";
import { mergeSheets, type Sheets } from "./sheets.ts";

export interface HoursDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly sheets: Sheets;
  readonly hoursMeter: HoursMeter;
}

/** Anti-entropy for sheets. It sends nothing once every peer is known to have this node's. */
export interface HoursSync extends Loop {
  /** Whether the peer has, now or after a sync, all that this node has. Never rejects. */
  send(peer: NodeId): Promise<boolean>;
}

const roundIntervalMs = 10_000;

export function createHoursSync(deps: HoursDeps): HoursSync {
  const { members, sheets, ports } = deps;
  /** The `stateFor` each peer at the start of the last complete sync. */
  const sent = new Map<NodeId, string>();
  // A restart may have found damaged sheets.
  const stateFor = (peer: NodeId) => `${sheets.trie.root()} ${members.find(peer)?.member.boot}`;
  const isOwed = (peer: NodeId) => sheets.stored.size > 0 && sent.get(peer) !== stateFor(peer);

  async function send(peer: NodeId): Promise<boolean> {
    if (!canSettle(deps.session)) return false;
    if (!isOwed(peer)) return true;
    const state = stateFor(peer);
    const isComplete = await syncSheets(deps, peer, "both");
    if (isComplete) sent.set(peer, state);
    return isComplete;
  }

  // Peers take turns, from a place that differs between nodes.
  let turn = Number.parseInt(ports.hash(deps.options.nodeId).slice(0, 4), 16);
  const rounds = createPeriodic(ports.clock, roundIntervalMs, async () => {
    for (const peer of sent.keys()) if (!members.isAlive(peer)) sent.delete(peer);
    const owed = members.others().filter(isOwed);
    turn += 1;
    const peer = owed[turn % owed.length];
    if (peer !== undefined) await send(peer);
  });
  return { ...rounds, send };
}

/** Fetches the peer's newer sheets, and with `both` also sends its own. False if that failed. */
export async function syncSheets(
  deps: HoursDeps,
  peer: NodeId,
  direction: "fetch" | "both",
): Promise<boolean> {
  try {
    for (let comparison = startComparison(); comparison.ask.length > 0;) {
      const response = await call(deps, peer, { kind: "compare-sheets", prefixes: comparison.ask });
      if (response?.kind !== "branches") return false;
      const [next, differences] = stepComparison(comparison, deps.sheets.trie, response.branches);
      comparison = next;
      const owed = await fetchSheets(deps, peer, differences);
      if (owed === undefined) return false;
      if (direction === "both" && !(await sendSheets(deps, peer, owed))) return false;
    }
    return canSettle(deps.session);
  } catch (error) {
    deps.ports.log.warn("could not sync hours with a peer", { peer, reason: errorMessage(error) });
    return false;
  }
}

export function call({ members }: HoursDeps, peer: NodeId, request: HoursRequest) {
  return members.rpc.call(peer, request, limits.hoursAnswerMsMax);
}

/** Returns the ids of the sheets in which the peer is behind, or undefined after a failure. */
async function fetchSheets(
  deps: HoursDeps,
  peer: NodeId,
  { missingHere, missingThere, different }: Differences,
): Promise<readonly SheetId[] | undefined> {
  const owed = [...missingThere];
  for (let ids = [...missingHere, ...different]; ids.length > 0;) {
    const response = await call(deps, peer, { kind: "fetch-sheets", ids });
    if (response?.kind !== "sheets") return undefined;
    const last = response.sheets.at(-1);
    // The others have expired meanwhile.
    if (last === undefined || !ids.includes(last.id)) break;
    await mergeSheets(deps, response.sheets);
    for (const { id, version } of response.sheets)
      if (version < (deps.sheets.stored.get(id)?.version ?? 0)) owed.push(id);
    ids = ids.slice(ids.indexOf(last.id) + 1);
  }
  return owed;
}

async function sendSheets(deps: HoursDeps, peer: NodeId, ids: readonly SheetId[]) {
  for (let rest = storedAmong(deps, ids); rest.length > 0;) {
    const sheets = firstThatFit(rest, limits.frameItemsBytesMax);
    const response = await call(deps, peer, { kind: "store-sheets", sheets });
    if (response?.kind !== "done") return false;
    rest = rest.slice(sheets.length);
  }
  return true;
}

function storedAmong({ sheets }: HoursDeps, ids: readonly SheetId[]): readonly Sheet[] {
  return ids.flatMap((id) => sheets.stored.get(id) ?? []);
}

const requestKinds: Readonly<Record<HoursRequest["kind"], true>> = {
  "compare-sheets": true,
  "fetch-sheets": true,
  "store-sheets": true,
  hours: true,
};

export function isHoursRequest(request: { readonly kind: string }): request is HoursRequest {
  return Object.hasOwn(requestKinds, request.kind);
}

export async function handleHoursRequest(
  deps: HoursDeps,
  request: HoursRequest,
): Promise<RpcResponse> {
  const { sheets, hoursMeter } = deps;
  switch (request.kind) {
    case "compare-sheets":
      return { kind: "branches", branches: answerComparison(sheets.trie, request.prefixes) };
    case "fetch-sheets": {
      const found = storedAmong(deps, request.ids);
      return { kind: "sheets", sheets: firstThatFit(found, limits.frameItemsBytesMax) };
    }
    case "store-sheets":
      await mergeSheets(deps, request.sheets);
      return { kind: "done" };
    case "hours": {
      const own = hoursMeter.ownSheets();
      return {
        kind: "hours",
        root: sheets.trie.root(),
        version: Math.max(0, ...own.map(({ version }) => version)),
        sheets: own.filter(({ version }) => version > (request.after ?? Infinity)),
        running: request.after === undefined ? [] : hoursMeter.running(),
      };
    }
  }
}
