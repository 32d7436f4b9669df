import type { KeeperNotice } from "../../contract/keeper/protocol.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { RunnerState } from "./runner-state.ts";
import type { SaidLine } from "./session.ts";

/** Handles the keeper's messages in order. */
export function handleMessage(state: RunnerState, line: SaidLine | KeeperNotice): void {
  if (line.kind === "usage") return state.measurements.answer(line, line.usage);
  if (line.kind === "enforcement") {
    state.enforcement = line.enforcement;
    return state.unenforced.changed(line.enforcement);
  }
  if (state.inbox !== undefined) {
    state.inbox.push(line);
    return;
  }
  if (line.kind === "replaced") return replaced(state);
  const isAnswer =
    line.kind === "facts" && state.inquiries.answer(line.id, line.attempt, line.facts);
  if (isAnswer || state.held.find(line.id, line.attempt) !== undefined) noteEnd(state, line);
  if (!isAnswer) return state.held.take(line);
  if (line.facts.kind === "running") {
    const { id, attempt } = line;
    const { stopGraceMs, leaseUntilMs } = state.held.find(id, attempt) ?? {};
    const run = { id, attempt, request: undefined, isStartedTold: true };
    state.held.hold({ ...run, stopGraceMs, leaseUntilMs });
  }
  // Buffer later messages, so the caller sees this response before the run's end is reported.
  state.inbox = [];
  setImmediate(() => {
    const lines = state.inbox ?? [];
    state.inbox = undefined;
    for (const next of lines) handleMessage(state, next);
  });
}

/** The keeper must remember a reported outcome until the node has stored it. */
function noteEnd({ unsettled }: RunnerState, line: Exclude<SaidLine, { kind: "replaced" }>): void {
  const { id, attempt } = line;
  const runs = line.kind === "started" || (line.kind === "facts" && line.facts.kind === "running");
  if (!runs) unsettled.set(attemptKey(id, attempt), { id, attempt });
}

/** Do not reconnect: two daemons would keep taking the keeper from each other. */
function replaced(state: RunnerState): void {
  state.log.error(
    "another node process has taken over the keeper; this node will not start any more tasks",
  );
  void state.link?.close();
}
