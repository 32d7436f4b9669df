import type { PlacedOperation } from "./operation.ts";

/**
 * The sections of the page, in order, each with a pattern for `METHOD /path`. They are finer than
 * the OpenAPI tags, which cannot change because generated clients name their modules after them.
 */
const patterns: Readonly<Record<string, RegExp>> = {
  Tasks: / \/task\b/,
  "Logs and results": /^GET \/(?:results\/|task\/\{id\}\/(?:log|archive))/,
  Uploads: / \/(?:blob\/|task\/\{id\}\/files\/)/,
  "Progress and checkpoints": / \/task\/\{id\}\/(?:progress|checkpoint)$/,
  Schedules: / \/(?:schedule|calendar)/,
  "Task types": / \/task_type/,
  "Events and statistics": / \/(?:events|stats|usage|owner)/,
  Nodes: / \/(?:node|cluster)\//,
  Workers: / \/worker\//,
  "External workers": /^(?:PUT|POST) \/(?:results\/|task\/(?:claim\/|\{id\}\/(?:run|finish|log)$))/,
  "Access and secrets": / \/(?:whoami|token\/|secret\/)/,
  Notifications: / \/channel\//,
  "Export and import": / \/(?:export\/|task\/(?:export|import|archived|\{id\}\/uploads))/,
};
const other = "Status and reference";

export interface Section {
  readonly title: string;
  readonly anchor: string;
  readonly operations: readonly PlacedOperation[];
}

/** If several patterns match an operation, the last one wins. */
export function sectionsOf(operations: readonly PlacedOperation[]): readonly Section[] {
  const titles = Object.keys(patterns);
  const byTitle = Map.groupBy(
    operations,
    ({ method, path }) =>
      titles.findLast((title) => patterns[title]?.test(`${method} ${path}`)) ?? other,
  );
  return [...titles, other].map((title) => ({
    title,
    anchor: title.toLowerCase().replaceAll(" ", "-"),
    operations: byTitle.get(title) ?? [],
  }));
}
