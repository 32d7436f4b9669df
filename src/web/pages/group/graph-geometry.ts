/** The size of a step's card, in pixels. */
export const card = { width: 184, height: 68 } as const;

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  /** The number of edges that are left out, because the graph is too tangled. */
  readonly omitted: number;
  /** By step name. */
  readonly centres: ReadonlyMap<string, Point>;
  /** `path` is SVG path data. */
  readonly edges: readonly { readonly from: string; readonly to: string; readonly path: string }[];
}

const directions: Readonly<Record<string, Point>> = {
  ArrowLeft: { x: -1, y: 0 },
  ArrowRight: { x: 1, y: 0 },
  ArrowUp: { x: 0, y: -1 },
  ArrowDown: { x: 0, y: 1 },
};

/** The step that an arrow key leads to: the nearest in that direction, preferably in line. */
export function neighbour({ centres }: Layout, name: string, key: string): string | undefined {
  const [from, direction] = [centres.get(name), directions[key]];
  if (from === undefined || direction === undefined) return undefined;
  let best: { name: string; distance: number } | undefined;
  for (const [other, { x, y }] of centres) {
    const along = (x - from.x) * direction.x + (y - from.y) * direction.y;
    const across = Math.abs((x - from.x) * direction.y + (y - from.y) * direction.x);
    const distance = along + 2 * across;
    if (along > 0 && distance < (best?.distance ?? Infinity)) best = { name: other, distance };
  }
  return best?.name;
}
