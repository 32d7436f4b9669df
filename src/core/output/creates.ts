import type { Environment } from "../task-type/environment.ts";
import { readActions } from "../task-type/template-actions.ts";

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
