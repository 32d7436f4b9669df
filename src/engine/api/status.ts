import { taskStates, type TaskState } from "../../core/task/state.ts";
import type { NodeStatus } from "../../ports/control.ts";
import type { EngineContext } from "../context.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import type { TaskPresenter } from "../query/task-view.ts";

/** What the status of a node is read from. */
export interface StatusParts {
  readonly context: EngineContext;
  readonly runs: Runs;
  readonly picker: Picker;
  readonly presenter: TaskPresenter;
}

/** How this node is doing now. */
export function statusOf(parts: StatusParts): NodeStatus {
  const { context, runs, picker } = parts;
  const { ports, options, replica, session, members } = context;
  return {
    ...ports.host(),
    node: options.name,
    ready: session.phase === "ready" && !session.isSyncing,
    syncing: session.isSyncing,
    problems: problemsOf(context),
    store: ports.store.status(),
    runner: ports.runner.status(),
    network: ports.network.status(),
    queues: {
      open: replica.rows.bucket("open").length,
      waiting: picker.waiting(),
      running: runs.count(),
    },
    tasks: countsByState(parts),
    archiveBytes: session.archiveBytes,
    peers: members.others().map(members.nameOf),
  };
}

/** What the node can't do now, one sentence each; empty where all is well. */
function problemsOf({ session, ports, members, quarantine }: EngineContext): readonly string[] {
  const keptOut = quarantine.ids();
  const { damaged, corrupted } = ports.store.status();
  return [
    ...(session.phase === "loading" ? ["it is starting"] : []),
    ...(session.phase === "stopping" ? ["it is stopping"] : []),
    ...(session.isSyncing ? [members.isAlone() ? unjoined : learning] : []),
    ...(session.storeProblem === undefined ? [] : [session.storeProblem]),
    ...(damaged === 0 ? [] : [damageSentence(damaged)]),
    ...(corrupted ? ["the database reports that it lost records"] : []),
    ...(keptOut.length === 0 ? [] : [quarantineSentence(keptOut)]),
  ];
}

const learning = "it has joined and is learning what the others know";
const unjoined =
  "it has reached no node of the cluster that it is to join: address or secret may be wrong";

function damageSentence(damaged: number): string {
  return damaged === 1
    ? "1 record on disk is damaged and was left out"
    : `${damaged} records on disk are damaged and were left out`;
}

function quarantineSentence([first, ...others]: readonly string[]): string {
  const more = others.length === 0 ? "" : ` and ${others.length} more`;
  return `it can't handle what others say of task ${first}${more}, and goes on without it: upgrade this node`;
}

/** Closed tasks are counted by their lists; open ones one by one only where some do not wait. */
function countsByState({
  context,
  picker,
  presenter,
}: StatusParts): Partial<Record<TaskState, number>> {
  const { rows } = context.replica;
  const counts: Partial<Record<TaskState, number>> = {};
  for (const state of taskStates) {
    const size = rows.bucket(state).length;
    if (size > 0) counts[state] = size;
  }
  const open = rows.bucket("open");
  const claimed = rows.bucket("claimed");
  const isPlain = open.length === picker.waiting();
  if (isPlain && open.length > 0) counts.WAITING = open.length;
  for (const { record } of isPlain ? claimed : [...open, ...claimed]) {
    if (record === undefined) continue;
    const state = presenter.stateOf(record);
    counts[state] = (counts[state] ?? 0) + 1;
  }
  return counts;
}
