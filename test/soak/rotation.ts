export interface Change {
  /** The position of the node in the crew. */
  readonly index: number;
  readonly action: "SIGKILL" | "SIGTERM" | "replace";
}

const actions = ["SIGKILL", "SIGTERM", "replace"] as const;

/** The change with this number, from 0. The first half of the nodes, rounded down, gets none. */
export function changeAt(number: number, nodeCount: number): Change {
  const staying = Math.floor(nodeCount / 2);
  const changing = nodeCount - staying;
  // If the actions divide the nodes evenly, each node would otherwise always get the same one.
  const shift = changing % actions.length === 0 ? Math.floor(number / changing) : 0;
  const action = actions[(number + shift) % actions.length] as Change["action"];
  return { index: staying + (number % changing), action };
}
