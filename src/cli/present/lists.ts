import { bytesText } from "../../core/bytes.ts";
import { tableOf } from "../../core/driver/choice.ts";
import { keeperDriverName } from "../../core/driver/names.ts";
import { formatDuration } from "../../core/duration.ts";
import { buildName } from "../../core/membership/build.ts";
import { describeFence, describeLowered } from "../../core/membership/health.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { fitOf } from "../../core/resources/room.ts";
import { stepNamesOf, type TaskTypeView } from "../../core/task-type/type-view.ts";
import { taskStates } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { WorkerView } from "../../core/worker.ts";
import { countText } from "../../present/count.ts";
import { driverProblems, driversText } from "../../present/drivers.ts";
import { harmless } from "../../present/harmless.ts";
import { isOutOfSync } from "../../present/health/nodes.ts";
import { addedText } from "../../present/installation.ts";
import { freeSlotsText } from "../../present/node-limits.ts";
import { isAsleep, sleepState } from "../../present/sleep.ts";
import { taskName } from "../../present/task-name.ts";
import { age } from "../../present/times.ts";
import { typeDifference } from "../../present/type-difference.ts";
import { ownerColumn } from "../ps/owners.ts";
import { colourOf } from "./colour.ts";
import { fitNames } from "./fit-names.ts";
import { isWorthShowing, reservedText } from "./node-resources.ts";
import { shortId, shortIds } from "./short-id.ts";
import { renderRows, renderTable, type ListScreen } from "./table.ts";
import { taskDetail } from "./task-detail.ts";
import { fit } from "./width.ts";

/** The share of the terminal for a tags column that is not the last column. */
const tagsShare = 1 / 5;

function ifWide<T>({ isWide }: ListScreen, ...columns: readonly T[]): readonly T[] {
  return isWide === true ? columns : [];
}

/** Sorts by state and tags. A waiting task that no live worker can run is red. */
export function renderTasks(
  tasks: readonly TaskView[],
  workers: readonly WorkerView[],
  nodes: readonly NodeView[],
  screen: ListScreen,
): string {
  const short = shortIds(tasks.map(({ id }) => id));
  const { columns } = screen;
  const isFitted = columns !== undefined;
  const owner = ownerColumn(tasks, screen);
  const rows = tasks.toSorted(byStateAndTags).map((task) => [
    screen.isWide === true ? task.id : short(task.id),
    ...(isFitted ? [taskName(task)] : []),
    {
      text: task.state,
      colour: isUnrunnable(task, workers, nodes) ? ("red" as const) : colourOf(task.state),
    },
    fit(tagText(task.tags), Math.floor((columns ?? Infinity) * tagsShare)),
    ...(isFitted ? [] : [task.type]),
    ...owner(task.owner),
    ...ifWide(screen, task.node ?? "-", String(task.priority)),
    age(task.createdAt, screen.now),
    taskDetail(task, screen.now),
    ...(isFitted ? [] : [taskName(task)]),
  ]);
  const last = [...owner("OWNER"), ...ifWide(screen, "NODE", "PRIORITY"), "AGE", ""];
  if (!isFitted) return renderTable(["ID", "STATE", "TAGS", "TYPE", ...last, "NAME"], rows, screen);
  return renderRows(fitNames([["ID", "NAME", "STATE", "TAGS", ...last], ...rows], columns), screen);
}

function byStateAndTags(a: TaskView, b: TaskView): number {
  const byState = taskStates.indexOf(a.state) - taskStates.indexOf(b.state);
  if (byState !== 0) return byState;
  const [left, right] = [a.tags.join(), b.tags.join()];
  if (left !== right) return left < right ? -1 : 1;
  return 0;
}

function isUnrunnable(
  { state, type, tags, resources, driver }: TaskView,
  workers: readonly WorkerView[],
  nodes: readonly NodeView[],
): boolean {
  if (state !== "WAITING") return false;
  const offerOn = ({ drivers = [] }: NodeView) =>
    drivers.find(({ name, problem }) => name === driver && problem === undefined);
  const there = nodes
    .filter((node) => node.state === "alive" || node.state === "suspect")
    .filter((node) => !driver || driver === keeperDriverName || offerOn(node) !== undefined);
  const hasJobs = (node: NodeView): boolean =>
    offerOn(node)?.jobs !== undefined &&
    type in node.types &&
    tags.every((tag) => node.tags.includes(tag));
  if (there.some(hasJobs)) return false;
  const isLargeEnough = (node: NodeView): boolean =>
    fitOf({ resources }, { capacity: node.resources?.total ?? {}, used: {} }) !== "never";
  const holders = new Set(
    there.filter((node) => type in node.types && isLargeEnough(node)).map(({ name }) => name),
  );
  return !workers.some(
    (worker) =>
      (worker.state === "idle" || (worker.state === "running" && !worker.isPausing)) &&
      holders.has(worker.node) &&
      tags.every((tag) => worker.tags.includes(tag)),
  );
}

export function renderTypes(types: readonly TaskTypeView[], screen: ListScreen): string {
  // With only files, the column would say nothing, and scripts count on the other columns.
  const hasSource = types.some((type) => type.source !== "file" || type.overridesCluster);
  const ifSource = (cell: string) => (hasSource ? [cell] : []);
  const rows = types.map((type) => [
    type.name,
    type.valid ? { text: "yes" } : { text: "no", colour: "red" as const },
    tagText(Array.isArray(type.tags) ? type.tags : []),
    timeoutText(type.timeout),
    ...ifSource(type.source),
    ...ifWide(screen, type.configFile, Object.keys(type.nodes).join(",")),
    typeRemark(type),
  ]);
  const more = [...ifSource("SOURCE"), ...ifWide(screen, "FILE", "NODES")];
  return renderTable(["NAME", "VALID", "TAGS", "TIMEOUT", ...more, "DESCRIPTION"], rows, screen);
}

/** A difference between nodes comes first, because a narrow terminal cuts the end. */
function typeRemark(type: TaskTypeView): string {
  const text = type.valid ? typeSummary(type) : (type.problems[0]?.message ?? "");
  const clash = type.clashes && `clashes with a file on ${Object.keys(type.clashes).join(", ")}`;
  const difference =
    clash ??
    typeDifference(type) ??
    (type.overridesCluster ? "overrides the cluster type" : undefined);
  const notes = [...(type.paused ? ["[paused]"] : []), ...(difference ? [`[${difference}]`] : [])];
  return notes.length === 0 ? text : [...notes, text].join(" ").trimEnd();
}

function typeSummary(type: TaskTypeView): string {
  const { length } = stepNamesOf(type);
  const steps = length === 0 ? "" : `(${countText(length)} ${length === 1 ? "step" : "steps"}) `;
  return `${steps}${plainText(type.description)}`.trimEnd();
}

/** The type's file gives either seconds or a duration such as `1h`. */
function timeoutText(timeout: unknown): string {
  if (typeof timeout === "string") return timeout;
  return typeof timeout === "number" ? formatDuration(timeout * 1_000) : "-";
}

function plainText(value: unknown): string {
  return typeof value === "string" ? value.replaceAll(/\s+/g, " ").trim() : "";
}

export function renderWorkers(workers: readonly WorkerView[], screen: ListScreen): string {
  const rows = workers.map((worker) => [
    worker.id,
    worker.node,
    workerStateCell(worker),
    worker.task === null ? "-" : shortId(worker.task),
    worker.kind,
    ...ifWide(screen, age(worker.startedAt, screen.now)),
    tagText(worker.tags),
  ]);
  const more = ifWide(screen, "AGE");
  return renderTable(["ID", "NODE", "STATE", "TASK", "KIND", ...more, "TAGS"], rows, screen);
}

function workerStateCell({ state, isPausing }: WorkerView) {
  if (isPausing) return { text: `${state},pausing`, colour: "yellow" as const };
  return { text: state, colour: state === "running" ? ("green" as const) : undefined };
}

/** Minimum terminal width for the VERSION column. */
const roomyColumns = 100;

/** A fitted table has no replication columns. Its STATE says if a node is out of sync. */
export function renderNodes(nodes: readonly NodeView[], screen: ListScreen): string {
  const isFitted = screen.columns !== undefined;
  const unlessFitted = (...columns: readonly string[]) => (isFitted ? [] : columns);
  const ifRoom = (cell: string) => ((screen.columns ?? Infinity) >= roomyColumns ? [cell] : []);
  const lagText = (node: NodeView) =>
    isFitted && node.state === "alive" && isOutOfSync(node) ? ",out-of-sync" : "";
  const hasResources = screen.isWide === true || nodes.some(isWorthShowing);
  const ifResources = (cell: string) => (hasResources ? [cell] : []);
  // Every node that has podman or docker has drivers, so those alone do not widen the table.
  const hasDrivers = nodes.some(({ drivers = [] }) =>
    drivers.some(({ jobs }) => screen.isWide === true || jobs !== undefined),
  );
  const ifDrivers = (cell: string) => (hasDrivers ? [cell] : []);
  const hasRelays = nodes.some(({ relay }) => relay !== undefined);
  const ifRelays = (cell: string) => (hasRelays ? [cell] : []);
  const rows = nodes.map((node) => [
    node.name,
    { text: nodeState(node) + lagText(node), colour: nodeColour(node) },
    freeSlotsText(node),
    ...ifResources(reservedText(node)),
    ...ifDrivers(driversText(node) || "-"),
    ...ifRelays(node.relay === undefined ? (node.connection ?? "-") : `via ${node.relay}`),
    age(node.lastSeenAt, screen.now),
    node.rttMs === null ? "-" : `${node.rttMs.toFixed(1)}ms`,
    ...unlessFitted(
      countText(node.lag),
      node.equalAt === null ? "-" : age(node.equalAt, screen.now),
      countText(node.gaps),
      countText(node.refused),
    ),
    diskText(node),
    ...ifRoom(node.version),
    ...ifWide(
      screen,
      node.evidence,
      node.load.map((average) => average.toFixed(2)).join(" "),
      node.addresses.join(","),
      buildName(node),
      addedText(node) || "-",
    ),
    tagText(node.tags),
  ]);
  const agreement = unlessFitted("LAG", "EQUAL", "GAPS", "REFUSED");
  const wide = ifWide(screen, "EVIDENCE", "LOAD", "ADDRESSES", "BUILD", "ADDED");
  const more = [...ifRoom("VERSION"), ...wide];
  const first = [
    "NAME",
    "STATE",
    "FREE SLOTS",
    ...ifResources("RESERVED"),
    ...ifDrivers("DRIVERS"),
    ...ifRelays("CONNECTION"),
  ];
  const headings = [...first, "SEEN", "RTT", ...agreement, "FREE DISK", ...more, "TAGS"];
  return renderTable(headings, rows, screen);
}

/** One line for each fence and broken driver, and for each node that has lowered its slots. */
export function nodeNotes(nodes: readonly NodeView[]): readonly string[] {
  return nodes.flatMap((node) => {
    const { name, state, fences = [], autoSlots } = node;
    if (state !== "alive") return [];
    // Many machines have Docker's client and no engine. `doctor` says if a task needs it.
    const drivers = node.drivers?.filter((driver) => tableOf(driver.name) !== "container") ?? [];
    const phrases = [
      ...driverProblems({ ...node, drivers }).map(harmless),
      ...fences.map(describeFence),
      describeLowered(autoSlots),
    ];
    return phrases.flatMap((phrase) => (phrase === undefined ? [] : `${name} ${phrase}`));
  });
}

function membershipState(node: NodeView): string {
  if (node.isRefused) return "too-old";
  return isAsleep(node) ? sleepState(node) : node.state;
}

/** The membership state, plus any condition that keeps the node from accepting tasks. */
export function nodeState(node: NodeView): string {
  const { state, temporary, cordoned, leaving, syncing, fences } = node;
  const fenced = state === "alive" && fences?.some((fence) => fence.state === "fenced") && "fenced";
  return [
    membershipState(node),
    state === "alive" && node.sleeps && "sleeps",
    isAsleep(node) && node.wakeOnLan?.pausedUntil && node.wakeOnLan.state,
    temporary && "temporary",
    cordoned && "cordoned",
    leaving && "leaving",
    syncing && "syncing",
    state === "alive" && node.isShortOfSpace && "disk-full",
    fenced,
  ]
    .filter(Boolean)
    .join(",");
}

export function nodeColour(node: NodeView): "red" | undefined {
  return node.state === "alive" || isAsleep(node) ? undefined : "red";
}

function tagText(tags: readonly unknown[]): string {
  return tags.length === 0 ? "-" : tags.map(String).join(",");
}

/** The size is 0 for a node that has been off since the called one started. */
function diskText({ disk: { freeBytes, totalBytes } }: NodeView): string {
  return totalBytes === 0 ? "-" : `${bytesText(freeBytes)} of ${bytesText(totalBytes)}`;
}
