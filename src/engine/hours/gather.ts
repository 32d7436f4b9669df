import {
  daysOf,
  emptySheet,
  type Gap,
  gapOf,
  gapSheet,
  type Sheet,
  sheetId,
  type Span,
  withSpan,
} from "../../core/hours/sheet.ts";
import type { NodeId } from "../../core/ids.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { assertLoaded } from "../base/session.ts";
import { call, type HoursDeps, syncSheets } from "./sync.ts";

const syncsAtOnceMax = 4;

/**
 * All sheets of the cluster, with further ones for the running attempts and the present gaps.
 *
 * An attempt can end during the query. So each peer reports its running attempts together with the
 * sheets that it has changed since the sync, and copies that arrive in another way are ignored.
 * @throws STORE_UNAVAILABLE
 */
export async function gatherHours(deps: HoursDeps): Promise<readonly Sheet[]> {
  const { sheets, hoursMeter, ports, options } = deps;
  assertLoaded(deps);
  const synced = await fetchFromAll(deps);
  assertLoaded(deps);
  const all = new Map(sheets.stored);
  const running = [...hoursMeter.running()];
  const answered = new Set([options.nodeId]);
  await Promise.all(
    synced.map(async ({ peer, version }) => {
      const response = await call(deps, peer, { kind: "hours", after: version });
      if (response?.kind !== "hours") return;
      for (const sheet of response.sheets) all.set(sheet.id, sheet);
      running.push(...response.running);
      answered.add(peer);
    }),
  );
  const gaps = presentGaps(deps, answered).map((gap) => gapSheet(ports.hash, gap));
  return [...all.values(), ...sheetsOfSpans(deps, running), ...gaps];
}

/** Returns the peers whose sheets this node now has, up to `version` of their own. */
async function fetchFromAll(deps: HoursDeps) {
  const { members, sheets } = deps;
  const asked = members.others().map(async (peer) => {
    const response = await call(deps, peer, { kind: "hours" });
    return response?.kind === "hours" ? [{ ...response, peer }] : [];
  });
  const states = (await Promise.all(asked)).flat();
  const synced = await mapConcurrent(states, syncsAtOnceMax, async (state) => {
    const isEqual = state.root === sheets.trie.root();
    return isEqual || (await syncSheets(deps, state.peer, "fetch")) ? [state] : [];
  });
  return synced.flat();
}

function sheetsOfSpans({ ports, options, hoursMeter }: HoursDeps, spans: readonly Span[]) {
  const today = hoursMeter.today();
  const prefix = `${options.nodeId} ${ports.clock.now()}`;
  const made = new Map<string, Sheet>();
  for (const span of spans) {
    for (const day of daysOf(span)) {
      const key = `${prefix} ${day} ${span.owner}`;
      const before = made.get(key) ?? emptySheet(sheetId(ports.hash, key), day, today);
      made.set(key, withSpan(before, span));
    }
  }
  return made.values();
}

function presentGaps(deps: HoursDeps, answered: ReadonlySet<NodeId>): readonly Gap[] {
  const { members, sheets, options, session } = deps;
  const today = deps.hoursMeter.today();
  const gaps = sheets.damagedDays().map((day) => gapOf("damaged", options.name, day, day));
  if (sheets.firstKeptDay() > 0) gaps.push(gapOf("expired", "", sheets.firstKeptDay() - 1));
  // A joining node may not know any member yet.
  if (session.isSyncing && answered.size === 1) gaps.push(gapOf("unreachable", "", today));
  const absent = members
    .all()
    .filter(({ member, status }) => status !== "retired" && !answered.has(member.id));
  for (const { member, status } of absent) {
    const heir = member.hoursSentTo;
    if (status === "left" && heir !== undefined && answered.has(heir)) continue;
    gaps.push(gapOf("unreachable", member.name, today));
  }
  return gaps;
}
