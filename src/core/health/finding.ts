/**
 * - `note`: worth knowing, and may well be intended
 * - `warning`: needs attention, but the cluster still does its work
 * - `bad`: needs action
 */
export const severities = ["ok", "note", "warning", "bad"] as const;

/** In display order. */
export const checks = [
  "node",
  "keeper",
  "drivers",
  "limits",
  "gpus",
  "disk",
  "files",
  "ports",
  "access",
  "clocks",
  "types",
  "fences",
  "slots",
  "tasks",
  "failures",
  "pools",
  "schedules",
  "data",
  "plugins",
  "allocations",
  "notify",
  "records",
  "votes",
  "peers",
] as const;

export const subjectKinds = ["cluster", "node", "type", "schedule", "pool", "channel"] as const;

/** One result of a health check. */
export interface Finding {
  readonly severity: (typeof severities)[number];
  readonly about: (typeof checks)[number];
  /** The cluster has no name. */
  readonly subject: { readonly kind: (typeof subjectKinds)[number]; readonly name: string | null };
  /** A problem's text names its subject. The cause or advice follows a colon or semicolon. */
  readonly text: string;
  /** It explains or fixes the problem. */
  readonly command: string | null;
  /** The id of the task that it is about. */
  readonly task?: string;
  /** The query of `GET /task/` that lists the tasks that it is about. */
  readonly filter?: Readonly<Record<string, string>>;
}

export interface HealthReport {
  /** The node from whose point of view the cluster was examined. */
  readonly node: string;
  readonly findings: readonly Finding[];
}
