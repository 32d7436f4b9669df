import type { PoolTableView, PoolTaskView, PoolView } from "../../core/pool/view.ts";
import { counted, countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { releaseCommand } from "../../present/health/cluster.ts";
import { allWaiting, grantsNothing } from "../../present/pool.ts";
import { shortId } from "../present/short-id.ts";
import { type ListScreen, renderRows, renderTable, type Screen } from "../present/table.ts";

/** More holders would not fit on a line. */
const holdersInLine = 5;

export function renderPools(pools: readonly PoolView[], screen: ListScreen): string {
  const ifWide = (cell: string) => (screen.isWide === true ? [cell] : []);
  const rows = pools.map((pool) => [
    pool.name,
    limitText(pool),
    pool.rate ?? "-",
    harmless(pool.per ?? "-"),
    countText(pool.holders.length),
    countText(allWaiting(pool)),
    ...ifWide(pool.types.join(",") || "-"),
    holdersCell(pool),
  ]);
  const headings = ["NAME", "LIMIT", "RATE", "PER", "IN USE", "WAITING", ...ifWide("TYPES")];
  return renderTable([...headings, "HOLDERS"], rows, screen);
}

function holdersCell(pool: PoolView) {
  const holders = holdersText(pool.holders);
  const notes = obstaclesOf(pool).map(([label, text]) => `[${label}: ${text}]`);
  return notes.length === 0
    ? holders
    : { text: [...notes, holders].join(" "), colour: "red" as const };
}

/** What keeps the pool's tasks from starting, besides its limit and its rate. */
function obstaclesOf(pool: PoolView): readonly (readonly [label: string, text: string])[] {
  const { name, held, pausedTypes = [] } = pool;
  const obstacles: (readonly [string, string])[] = [];
  if (held !== null) obstacles.push(["held", held]);
  if (grantsNothing(pool))
    obstacles.push(["closed", `no task starts until \`blanket pool set ${name} N\``]);
  for (const { type, waiting } of pausedTypes)
    obstacles.push(["paused", `${counted(waiting, "task")} of the type ${type}`]);
  return obstacles;
}

function limitText({ limit, overridden }: PoolView): string {
  return `${limit ?? "-"}${overridden ? " (set)" : ""}`;
}

function holdersText(holders: readonly PoolTaskView[]): string {
  const named = holders.slice(0, holdersInLine).map(({ id }) => shortId(id));
  const more = holders.length - named.length;
  return `${named.join(" ") || "-"}${more > 0 ? ` and ${more} more` : ""}`;
}

export function renderPool(pool: PoolView, screen: Screen): string {
  const { overridden, declaredLimit } = pool;
  const declared = overridden && declaredLimit !== null ? `; its types say ${declaredLimit}` : "";
  const rows = [
    ["name", pool.name],
    ["limit", `${limitText(pool)}${declared}`],
    ["rate", pool.rate ?? "-"],
    ["per", harmless(pool.per ?? "-")],
    ["types", pool.types.join(", ") || "-"],
    ...obstaclesOf(pool),
  ];
  const first = pool.waiting > pool.waiters.length ? `, the first ${pool.waiters.length}` : "";
  return [
    renderRows(rows, screen),
    renderDifferences(pool.tables, screen),
    `\nHolders (${pool.holders.length}):\n${renderTasks(pool.holders, screen)}`,
    `\nWaiting (${countText(allWaiting(pool))}${first}):\n${renderTasks(pool.waiters, screen)}`,
  ].join("");
}

function renderDifferences(tables: readonly PoolTableView[], screen: Screen): string {
  const rows = tables.map(({ type, limit, rate, per }) => {
    const keys = Object.entries({ limit, rate, per }).filter(([, value]) => value !== null);
    return [`  ${type}`, harmless(keys.map((pair) => pair.join(" ")).join(", "))];
  });
  if (new Set(rows.map(([, text]) => text)).size < 2) return "";
  return `\nThe types' tables differ, and each task keeps its own:\n${renderRows(rows, screen)}`;
}

/** The holders that a task waits for, and how to free a permit that a lost node has. */
export function renderHolders(holders: readonly PoolTaskView[], screen: Screen): string {
  const shown = holders.slice(0, 2 * holdersInLine);
  const more = holders.length - shown.length;
  const advice = shown.flatMap((holder) => {
    const command = releaseCommand(holder);
    if (command === undefined) return [];
    return `${shortId(holder.id)} keeps its permit because it may still run. If it does not: ${command}\n`;
  });
  const rest = more > 0 ? `  and ${more} more\n` : "";
  return `The permits are held by:\n${renderTasks(shown, screen)}${rest}${advice.join("")}`;
}

function renderTasks(tasks: readonly PoolTaskView[], screen: Screen): string {
  const rows = tasks.map(({ id, name, type, state, node, value }) => [
    `  ${shortId(id)}`,
    harmless(name ?? type ?? "-"),
    state ?? "-",
    node ?? "-",
    harmless(value ?? ""),
  ]);
  return renderRows(rows, screen);
}
