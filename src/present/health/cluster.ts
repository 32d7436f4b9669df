import type { Finding } from "../../core/health/finding.ts";
import { describeUnavailable, type HookView, makesUpFor } from "../../core/hook/hook.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { RemovalPreview } from "../../core/membership/removal.ts";
import type { ChannelView } from "../../core/notify/view.ts";
import type { PoolTaskView, PoolView } from "../../core/pool/view.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import type { TaskTypeView } from "../../core/task-type/type-view.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { waitsForApproval } from "../approvals.ts";
import { counted } from "../count.ts";
import { grantsNothing } from "../pool.ts";
import { failedTicks } from "../schedule.ts";
import { typeDifference, clashTexts } from "../type-difference.ts";
import { findingOn } from "./finding.ts";

const onCluster = findingOn("cluster");
const recoverCommand = "blanket recover";

/** A type that `node` cannot run or that differs is only a note: machines need not be alike. */
export function typeFindings(
  types: readonly TaskTypeView[],
  node: string,
  tags: readonly string[],
): readonly Finding[] {
  const unable = types.flatMap((type) => {
    const { name, valid, problems } = type;
    const finding = findingOn("type", name);
    if (!valid) {
      const text = `the type ${name} is invalid: ${problems[0]?.message ?? "cannot read its file"}`;
      return finding("bad", "types", text, `blanket validate ${name}`);
    }
    if (type.clashes) return clashTexts(type).map((text) => finding("bad", "types", text));
    const lack = lackOf(type, node, tags);
    return lack === undefined ? [] : finding("note", "types", `${name} cannot run here: ${lack}`);
  });
  const differing = types.flatMap((type) => {
    const difference = typeDifference(type);
    if (difference === undefined) return [];
    const text = `the file of ${type.name} ${difference}; copy one version to all of them`;
    return findingOn("type", type.name)("note", "types", text);
  });
  const usable = types.filter(
    (type) => type.valid && !type.clashes?.[node] && lackOf(type, node, tags) === undefined,
  );
  const able = `${usable.length} of ${types.length} can run here`;
  return [findingOn("node", node)("ok", "types", able), ...unable, ...differing];
}

/** Explains why a valid type cannot run on a node with these tags. */
function lackOf(type: TaskTypeView, node: string, tags: readonly string[]): string | undefined {
  if (type.nodes[node] === undefined)
    return `its file exists only on ${Object.keys(type.nodes).join(" and ")}`;
  const needed = Array.isArray(type.tags) ? type.tags.map(String) : [];
  const missing = needed.filter((tag) => !tags.includes(tag));
  return missing.length === 0 ? undefined : `the node lacks ${missing.join(", ")}`;
}

/** Further schedules of one severity are only counted, because an outage can hold them all. */
const schedulesNamedMax = 10;

/** `reasonOf` says why the last run of a schedule failed, if that is known. */
export function scheduleFindings(
  schedules: readonly ScheduleView[],
  reasonOf?: (name: string) => string | undefined,
): readonly Finding[] {
  if (schedules.length === 0) return [];
  // One outage usually holds them all, so the advice is given once.
  const firstHeld = schedules.find(({ state }) => state === "HELD");
  const findings = schedules.flatMap((schedule) => {
    const isRepeated = schedule.state === "HELD" && schedule !== firstHeld;
    return (
      scheduleFinding(schedule, reasonOf?.(schedule.name), isRepeated ? [] : schedule.advice) ?? []
    );
  });
  const fine = `${counted(schedules.length, "schedule")}, none held or failing`;
  if (findings.length === 0) return [onCluster("ok", "schedules", fine)];
  return [...Map.groupBy(findings, ({ severity }) => severity)].flatMap(([severity, all]) => {
    if (all.length <= schedulesNamedMax) return all;
    const text = `${counted(all.length - schedulesNamedMax, "more schedule")} held or failing`;
    const rest = onCluster(severity, "schedules", text, "blanket schedule ls");
    return all.slice(0, schedulesNamedMax).concat(rest);
  });
}

/** A failed run is never bad, because it need not be the cluster's fault. */
function scheduleFinding(
  schedule: ScheduleView,
  lastReason: string | undefined,
  advice: readonly string[] = [],
): Finding | undefined {
  const { name, state, reason, cause } = schedule;
  const finding = findingOn("schedule", name);
  if (state === "HELD" || (state === "ACTIVE" && reason !== null)) {
    // A long run may be intended, and the next tick may do better than the last.
    const isMild = cause === "overlap" || cause === "refused" || cause === "missed";
    const text = `the schedule ${name} ${state === "HELD" ? "is held" : "is stuck"}: ${reason}`;
    const advised = advice.length === 0 ? text : `${text}. ${advice.join(" ")}`;
    return finding(isMild ? "warning" : "bad", "schedules", advised, `blanket why ${name}`);
  }
  if (cause === "file-gone") {
    const text = `the schedule ${name} is paused: ${reason}`;
    return finding("warning", "schedules", text, `blanket why ${name}`);
  }
  const count = failedTicks(schedule);
  if (count === 0) return undefined;
  const failed = `its last ${count === 1 ? "run" : `${count} runs`} failed${lastReason ? `: ${lastReason}` : ""}`;
  const command = `blanket schedule show ${name}`;
  return state === "ACTIVE"
    ? finding("warning", "schedules", `the schedule ${name} is failing: ${failed}`, command)
    : finding("note", "schedules", `the schedule ${name} is ${state}, and ${failed}`, command);
}

/** The command that frees the permit of a holder on a lost node; undefined for other holders. */
export function releaseCommand({ id, state }: PoolTaskView): string | undefined {
  if (state !== "HELD" && state !== "SKIPPED") return undefined;
  return `blanket ${state === "HELD" ? "cancel" : "rm"} --force ${id.slice(0, shortIdDigits)}`;
}

/**
 * Reports a pool without a limit or a quorum, and permits that do not return by themselves.
 * `isStranded` says whether a holder waits for removed nodes.
 */
export function poolFindings(
  pool: PoolView,
  isStranded: (holder: PoolTaskView) => boolean,
): readonly Finding[] {
  const { name, holders, waiting, held } = pool;
  const closed = `the pool ${name} has no limit, so it starts none of its ${counted(waiting, "waiting task")}; set a limit`;
  const finding = findingOn("pool", name);
  const commands = holders.flatMap((holder) => releaseCommand(holder) ?? []);
  const kept = `the pool ${name} has ${counted(commands.length, "permit")} kept by tasks`;
  const queue = waiting === 0 ? "" : `, and ${counted(waiting, "waiting task")}`;
  const [text, command] = holders.some((holder) => releaseCommand(holder) && isStranded(holder))
    ? [`${kept} that removed nodes have stranded${queue}`, recoverCommand]
    : [
        `${kept} that depend on lost nodes${queue}; bring the nodes back, or go on without them`,
        commands[0],
      ];
  return [
    waiting > 0 &&
      grantsNothing(pool) &&
      finding("warning", "pools", closed, `blanket pool set ${name} 1`),
    held !== null && finding("warning", "pools", `the pool ${name} is held: ${held}`),
    commands.length > 0 && finding(waiting === 0 ? "warning" : "bad", "pools", text, command),
  ].filter((found) => found !== false);
}

export function restoreFindings(phase: "loading" | "paused" | undefined): readonly Finding[] {
  if (phase === undefined) return [];
  const incomplete = "the restore is incomplete; if it was interrupted, run it again";
  const paused = "the cluster was restored from a backup; its tasks and schedules are paused";
  return [
    phase === "loading"
      ? onCluster("warning", "tasks", incomplete)
      : onCluster("warning", "tasks", paused, "blanket restore --resume"),
  ];
}

export function approvalFindings(runs: readonly TaskView[]): readonly Finding[] {
  const [oldest, ...others] = runs.filter(waitsForApproval);
  if (oldest === undefined) return [];
  const id = oldest.id.slice(0, shortIdDigits);
  const more = others.length === 0 ? "waits" : `and ${counted(others.length, "other run")} wait`;
  const text = `the run ${id} of ${oldest.type} ${more} for approval`;
  return [onCluster("note", "tasks", text, `blanket why ${id}`)];
}

/** Reports an `{owner}` that reaches nobody, or that only some of the channel's nodes have. */
export function ownerMailFindings(
  { name, nodes, ownerNodes }: ChannelView,
  hasAccounts: boolean,
): readonly Finding[] {
  if (ownerNodes === undefined) return [];
  const warn = (text: string) => [findingOn("channel", name)("warning", "notify", text)];
  if (!hasAccounts) {
    return warn(
      `{owner} in the channel ${name} reaches nobody, because the cluster has no accounts; set accounts, or use a fixed address`,
    );
  }
  const lacking = nodes.filter((node) => !ownerNodes.includes(node));
  if (lacking.length === 0) return [];
  return warn(
    `the channel ${name} lacks {owner} on ${lacking.join(", ")}, so people can miss mail; give all of its nodes the same release and addresses`,
  );
}

/** Reports a channel that cannot deliver, since it cannot report that itself. */
export function channelFindings(channel: ChannelView): readonly Finding[] {
  const { name, nodes, pending, error, pausedUntil } = channel;
  if (error === null) return [];
  if (pending === 0 && nodes.length > 0) {
    const refused = `the last message to the channel ${name} did not reach everybody: ${error}`;
    return [findingOn("channel", name)("warning", "notify", refused)];
  }
  if (pending === 0) return [findingOn("channel", name)("bad", "notify", error)];
  const waiting = `the channel ${name} has ${counted(pending, "undelivered message")}`;
  if (pausedUntil === undefined)
    return [findingOn("channel", name)("bad", "notify", `${waiting}: ${error}`)];
  const text = `${waiting}, and is paused until ${pausedUntil}: ${error}`;
  return [findingOn("channel", name)("bad", "notify", text, `blanket notify test ${name}`)];
}

export function hookFindings(hook: HookView, now: number): readonly Finding[] {
  const { name, problem, deliveries } = hook;
  const finding = findingOn("type", hook.type);
  if (problem !== null) return [finding("bad", "types", describeUnavailable(name, problem))];
  const lost = deliveries
    .filter(({ outcome }) => outcome === "failed")
    .filter(({ at }) => now - Date.parse(at) <= limits.failedDeliveryShownMs)
    .filter((failed) => !deliveries.some((other) => makesUpFor(other, failed)));
  if (lost[0] === undefined) return [];
  const events = new Set(lost.map(({ event, at }) => event ?? at));
  const why = lost[0].reason?.replace(/\.$/, "");
  const text = `the hook ${name} started no task for ${counted(events.size, "event")}, which the sender must deliver again: ${why}`;
  return [finding("warning", "types", text, "blanket ls hooks")];
}

/** Reports the records that have no quorum. `preview` is that of removing no node. */
export function voteFindings(
  preview: RemovalPreview,
  nodes: readonly NodeView[],
): readonly Finding[] {
  const { stranded, strandedIds, strandedRecords, blocked, blockedBy } = preview;
  const more = stranded > strandedIds.length ? ` and ${stranded - strandedIds.length} more` : "";
  const ids = strandedIds.map((id) => id.slice(0, shortIdDigits)).join(", ") + more;
  const tasks = `${counted(stranded, "task")} stranded, because too many voters were removed: ${ids}`;
  const absent = nodes.flatMap(({ name, state, temporary }) =>
    state === "alive" || temporary ? [] : name,
  );
  const advice = absent.length === 0 ? "" : `, so start or remove ${absent.join(", ")}`;
  const records = `${counted(strandedRecords, "record")} (schedules, secrets or task types) stranded, because too many voters were removed; a node takes over once all others are reachable${advice}`;
  const held = `${counted(blocked, "task")} HELD until the return of ${blockedBy.join(" or ")}`;
  return [
    stranded > 0 && onCluster("bad", "votes", tasks, recoverCommand),
    strandedRecords > 0 && onCluster("bad", "votes", records),
    blocked > 0 && onCluster("note", "votes", held),
  ].filter((found) => found !== false);
}
