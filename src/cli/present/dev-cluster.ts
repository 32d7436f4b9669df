interface RunningDevNode {
  readonly name: string;
  readonly url: string;
  readonly pid: number;
}

export function renderDevCluster(nodes: readonly RunningDevNode[], directory: string): string {
  const [first, second] = nodes;
  const count = nodes.length === 1 ? "1 node" : `${nodes.length} nodes`;
  const lines = [
    `Started ${count}, with data in ${directory}:`,
    ...nodes.map(({ name, url, pid }) => `  ${name}  ${url}  process ${pid}`),
    `Web UI: ${first?.url ?? ""}/ui/`,
    "In another terminal:",
    `  export BLANKET_URL=${first?.url ?? ""}`,
    "  blanket ls nodes",
    "  blanket run --follow -- 'echo hello from $BLANKET_NODE'",
    ...(second === undefined
      ? []
      : [`  kill -9 ${second.pid}  # simulate a crash of ${second.name}`]),
    "Press Ctrl-C to stop the nodes and their tasks and delete the data.",
  ];
  return lines.map((line) => `${line}\n`).join("");
}
