import type { TaskRecord } from "../record/record.ts";
import { isSensor } from "../spec/spec.ts";
import type { Environment } from "../task-type/environment.ts";
import { runVariables } from "../task-type/run-variables.ts";
import { readActions } from "../task-type/template-actions.ts";
import { ownState } from "../task/state.ts";

export type CreatedPath =
  | { readonly kind: "path"; readonly path: string }
  | { readonly kind: "problem"; readonly reason: string };

/** Replaces each `{{.NAME}}` in a step's `creates`. No shell reads the path, so none is quoted. */
export function createdPath(creates: string, environment: Environment): CreatedPath {
  let path = "";
  for (const { part } of readActions(creates).parts) {
    if (part.kind === "variable" && !Object.hasOwn(environment, part.name)) {
      const reason = `creates uses {{.${part.name}}}, which is not defined: set ${part.name} in the environment.`;
      return { kind: "problem", reason };
    }
    path += part.kind === "text" ? part.text : (environment[part.name] ?? "");
  }
  if (path.startsWith("/")) return { kind: "path", path };
  const reason = `creates is ${JSON.stringify(path.slice(0, 200))}, which is not an absolute path: start it with /.`;
  return { kind: "problem", reason };
}

/** The path of `creates`, if an attempt of the task may have written to it. A sensor only reads. */
export function writtenPath(record: TaskRecord): string | undefined {
  const { spec } = record.decided;
  if (spec.creates === undefined || isSensor(spec.retry)) return undefined;
  const start = Object.values(record.started).at(-1);
  // A node can be lost before it has reported the start.
  if (start === undefined && ownState(record) !== "LOST") return undefined;
  const variables = { ...runVariables(undefined, spec).given, ...start?.typeEnvironment };
  const created = createdPath(spec.creates, variables);
  return created.kind === "path" ? created.path : undefined;
}
