import { isTable } from "../input/is-table.ts";
import type { TaskSpec } from "../spec/spec.ts";
import { assertTimeoutAllowed } from "../spec/timeout-max.ts";
import type { Step, TaskType } from "../task-type/task-type.ts";
import type { LoadedType } from "../task-type/type-entry.ts";

/** A command or step of a file, and the table that it was read from. */
interface Part {
  readonly subject: string;
  readonly table: Readonly<Record<string, unknown>>;
  readonly keys: Partial<Pick<TaskType, "timeoutMs" | "preemptible" | "cleanup">>;
}

type TypeOf = (name: string) => TaskType | undefined;

/**
 * The timeouts that a submitted file spells out are its caller's own. Its defaults and 0 are
 * lowered instead. @throws SCOPE_EXCEEDED
 */
export function assertFileTimeouts(spec: TaskSpec, file: LoadedType, typeOf: TypeOf): void {
  for (const { subject, table, keys } of partsOf(file, typeOf)) {
    const { timeout, cleanup, wait_for: sensor } = table;
    // With `wait_for`, the key also says how long to wait, which holds no slot.
    const applies = timeout !== undefined && sensor === undefined && spec.timeoutMs === undefined;
    const preemptible = spec.workflow && (spec.workflow.given?.preemptible ?? keys.preemptible);
    const command = preemptible === undefined ? spec : { ...spec, preemptible };
    if (applies && keys.timeoutMs) assertTimeoutAllowed(command, keys.timeoutMs, { subject });
    if (isTable(cleanup) && "timeout" in cleanup) assertCleanupTimeout(spec, subject, keys);
  }
}

function assertCleanupTimeout(spec: TaskSpec, of: string, { cleanup }: Part["keys"]): void {
  if (!cleanup?.timeoutMs) return;
  const words = { subject: `the cleanup of ${of}`, obstacle: "a cleanup" };
  assertTimeoutAllowed({ ...spec, preemptible: false }, cleanup.timeoutMs, words);
}

function partsOf({ name, document, type }: LoadedType, typeOf: TypeOf): readonly Part[] {
  if (!type || !document) return [];
  if (type.steps === undefined) return [{ subject: name, table: document, keys: type }];
  const tables = new Map(Object.entries(document["steps"] ?? {}));
  return type.steps.flatMap((step) => {
    const own = tables.get(step.name);
    if (!isTable(own)) return [];
    const table = { timeout: document["timeout"], ...own };
    return { subject: `the step ${step.name} of ${name}`, table, keys: keysOf(step, typeOf) };
  });
}

function keysOf({ work }: Step, typeOf: TypeOf): Part["keys"] {
  if (work.kind === "inline") return work.type;
  return { ...(typeOf(work.name)?.preemptible && { preemptible: true }), ...work.overrides };
}
