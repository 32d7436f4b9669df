import type { TaskRecord } from "../record/record.ts";
import {
  countCodes,
  decodeCodes,
  itemCodes,
  type LivePack,
  type Pack,
  type PackEnd,
} from "../spec/pack.ts";
import { finalOutcome } from "./late-outcome.ts";
import { isFinal, ownState, type TaskState } from "./state.ts";

/** A pack with the latest codes of its items. */
export type KnownPack = Pick<Pack, "position" | "items"> & Pick<PackEnd, "itemUs">;

/** If a pack has ended without a report, its own end is that of every item that it had to run. */
export function knownPack(record: TaskRecord): KnownPack | undefined {
  const pack = record.decided.spec.member?.pack;
  if (pack === undefined) return undefined;
  const { items, itemUs } = finalOutcome(record)?.pack ?? {};
  return {
    position: pack.position,
    items: items ?? pack.items.replaceAll(itemCodes.due, codeOf(ownState(record))),
    ...(itemUs !== undefined && { itemUs }),
  };
}

function codeOf(state: TaskState): string {
  if (!isFinal(state)) return itemCodes.due;
  if (state === "STOPPED") return itemCodes.cancelled;
  return state === "LOST" || state === "SKIPPED" ? itemCodes.lost : itemCodes.failed;
}

const states: Readonly<Record<string, TaskState>> = {
  [itemCodes.kept]: "SUCCESS",
  [itemCodes.succeeded]: "SUCCESS",
  [itemCodes.failed]: "ERROR",
  [itemCodes.timedOut]: "TIMEDOUT",
  [itemCodes.cancelled]: "STOPPED",
  [itemCodes.lost]: "LOST",
};

export function stateOfCode(code: string): TaskState | undefined {
  return states[code];
}

/** Without `live`, the running item is known only if the pack has just one item to run. */
export function itemStates(
  items: string,
  packState: TaskState,
  live?: LivePack,
): readonly TaskState[] {
  const codes = decodeCodes(live?.items ?? items);
  const own = isFinal(packState) ? "SKIPPED" : packState;
  const rest = own === "RUNNING" || own === "CLAIMED" ? "WAITING" : own;
  const only = countCodes(codes, itemCodes.due) === 1 ? codes.indexOf(itemCodes.due) : undefined;
  const running = live ? live.running : only;
  return codes.split("").map((code, offset) => states[code] ?? (offset === running ? own : rest));
}
