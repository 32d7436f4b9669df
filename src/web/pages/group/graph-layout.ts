import { Graph, layout } from "@dagrejs/dagre";

import { card, type Layout, type Point } from "./graph-geometry.ts";

interface Needing {
  readonly name: string;
  readonly needs: readonly string[];
}

interface Link {
  readonly from: string;
  readonly to: string;
}

/** Dagre adds two nodes for each column that an edge crosses, and slows down with their number. */
const crossingsMax = 1_000;
/** Above this many edges, the best ranking and ordering would block the page for seconds. */
const edgesOptimisedMax = 300;
/** A graph with up to this many edges is laid out several times, and the best result wins. */
const edgesComparedMax = 40;
const startsMax = 8;

/** Places the steps from left to right, or from top to bottom. Unknown needs are left out. */
export function layOut(steps: readonly Needing[], isVertical: boolean): Layout {
  const names = new Set(steps.map(({ name }) => name));
  const all = steps.flatMap(({ name: to, needs }) =>
    [...new Set(needs)]
      .filter((from) => from !== to && names.has(from))
      .map((from) => ({ from, to })),
  );
  const links = affordable(all);
  const order = [...names];
  let best = arrange(order, links, isVertical);
  // Dagre often leaves a crossing that it avoids if its input is in another order.
  const starts = links.length <= edgesComparedMax ? Math.min(order.length, startsMax) : 1;
  for (let start = 1; start < starts; start += 1) {
    const other = arrange(shuffled(order, start), shuffled(links, start), isVertical);
    if (other.detour < best.detour) best = other;
  }
  return { ...best, omitted: all.length - links.length };
}

/** The same seed gives the same order, so a workflow always looks the same. */
function shuffled<T>(items: readonly T[], seed: number): readonly T[] {
  return items
    .map((item, number) => ({ item, key: Math.sin(1_000 * seed * (number + 1)) }))
    .toSorted((a, b) => a.key - b.key)
    .map(({ item }) => item);
}

/** `detour` is the distance that all edges together travel across the direction of the graph. */
function arrange(names: readonly string[], links: readonly Link[], isVertical: boolean) {
  // Dagre keeps its nodes in plain objects, so a step named `constructor` needs another id.
  const ids = new Map(names.map((name, number) => [name, `s${number}`]));
  const idOf = (name: string): string => ids.get(name) ?? "";
  const isLarge = links.length > edgesOptimisedMax;
  const graph = new Graph().setDefaultEdgeLabel(() => ({}));
  graph.setGraph({
    rankdir: isVertical ? "TB" : "LR",
    ranker: isLarge ? "tight-tree" : "network-simplex",
    nodesep: isVertical ? 14 : 30,
    edgesep: 16,
    ranksep: 64,
    marginx: 24,
    marginy: 36,
  });
  for (const id of ids.values()) graph.setNode(id, { ...card });
  for (const { from, to } of links) graph.setEdge(idOf(from), idOf(to));
  layout(graph, { disableOptimalOrderHeuristic: isLarge });

  const centreOf = (name: string): Point => graph.node(idOf(name)) as Point;
  const across = isVertical ? "x" : "y";
  let detour = 0;
  const edges = links.map(({ from, to }) => {
    const { points } = graph.edge(idOf(from), idOf(to)) as { points: readonly Point[] };
    // The inner points alternate between the gaps and the columns that the edge crosses.
    const crossings = points.slice(1, -1).filter((_, number) => number % 2 === 1);
    const stops = [centreOf(from), ...crossings, centreOf(to)];
    for (const [number, stop] of stops.entries()) {
      detour += Math.abs(stop[across] - (stops[number - 1] ?? stop)[across]);
    }
    return { from, to, path: pathThrough(stops, isVertical) };
  });
  const { width = 0, height = 0 } = graph.graph() as { width?: number; height?: number };
  const centres = new Map(names.map((name) => [name, centreOf(name)]));
  return { width: Math.max(0, width), height: Math.max(0, height), centres, edges, detour };
}

/** Leaves out the longest edges of a tangled graph. Each step keeps its shortest one. */
function affordable(links: readonly Link[]): readonly Link[] {
  const incoming = Map.groupBy(links, ({ to }) => to);
  const columns = new Map<string, number>();
  function columnOf(name: string): number {
    if (!columns.has(name)) {
      // Set first, because a draft of a type can have a cycle.
      columns.set(name, 0);
      const before = incoming.get(name)?.map(({ from }) => columnOf(from)) ?? [];
      columns.set(name, Math.max(-1, ...before) + 1);
    }
    return columns.get(name) ?? 0;
  }
  const crossed = ({ from, to }: Link): number => Math.max(0, columnOf(to) - columnOf(from) - 1);
  let sum = 0;
  const kept = new Set(
    links
      .toSorted((a, b) => crossed(a) - crossed(b))
      .filter((link) => (sum += crossed(link)) <= crossingsMax),
  );
  return links.filter((link) => kept.has(link));
}

/** Runs straight through each column, so that it misses the cards, and curves between them. */
function pathThrough(centres: readonly Point[], isVertical: boolean): string {
  const half = (isVertical ? card.height : card.width) / 2;
  const at = (along: number, across: number): string =>
    isVertical ? `${across} ${along}` : `${along} ${across}`;
  const stops = centres.map(({ x, y }) => (isVertical ? ([y, x] as const) : ([x, y] as const)));
  return stops
    .map(([along, across], place) => {
      const before = stops[place - 1];
      if (before === undefined) return `M${at(along + half, across)}`;
      const middle = (before[0] + along) / 2;
      const curve = `C${at(middle, before[1])} ${at(middle, across)} ${at(along - half, across)}`;
      return place === stops.length - 1 ? curve : `${curve}L${at(along + half, across)}`;
    })
    .join("");
}
