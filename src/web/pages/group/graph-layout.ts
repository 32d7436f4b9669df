import { Graph, layout } from "@dagrejs/dagre";

import { card, type Layout, type Point } from "./graph-geometry.ts";

interface Needing {
  readonly name: string;
  readonly needs: readonly string[];
}

const margin = 24;
/** Above this many edges, the best ranking and ordering would block the page for seconds. */
const edgesOptimisedMax = 300;

/** Places the steps from left to right, or from top to bottom. Unknown needs are left out. */
export function layOut(steps: readonly Needing[], isVertical: boolean): Layout {
  // Dagre keeps its nodes in plain objects, so a step named `constructor` needs another id.
  const ids = new Map(steps.map(({ name }, number) => [name, `s${number}`]));
  const idOf = (name: string): string => ids.get(name) ?? "";
  const links = steps.flatMap(({ name: to, needs }) =>
    [...new Set(needs)]
      .filter((from) => from !== to && ids.has(from))
      .map((from) => ({ from, to })),
  );
  const isLarge = links.length > edgesOptimisedMax;
  const graph = new Graph().setDefaultEdgeLabel(() => ({}));
  graph.setGraph({
    rankdir: isVertical ? "TB" : "LR",
    ranker: isLarge ? "tight-tree" : "network-simplex",
    nodesep: isVertical ? 14 : 26,
    edgesep: 16,
    ranksep: 48,
    marginx: margin,
    marginy: margin,
  });
  for (const id of ids.values()) graph.setNode(id, { ...card });
  for (const { from, to } of links) graph.setEdge(idOf(from), idOf(to));
  layout(graph, { disableOptimalOrderHeuristic: isLarge });

  const centreOf = (name: string): Point => graph.node(idOf(name)) as Point;
  const { width = 0, height = 0 } = graph.graph() as { width?: number; height?: number };
  return {
    width: Math.max(0, width),
    height: Math.max(0, height),
    centres: new Map(steps.map(({ name }) => [name, centreOf(name)])),
    edges: links.map(({ from, to }) => {
      const { points } = graph.edge(idOf(from), idOf(to)) as { points: readonly Point[] };
      // The inner points alternate between the gaps and the columns that the edge crosses.
      const crossings = points.slice(1, -1).filter((_, place) => place % 2 === 1);
      return {
        from,
        to,
        path: pathThrough([centreOf(from), ...crossings, centreOf(to)], isVertical),
      };
    }),
  };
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
