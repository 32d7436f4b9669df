import { outputPatternProblem } from "../../core/input/output-patterns.ts";
import { quoted } from "../../core/input/text.ts";
import type { Uses } from "../../core/task-type/step-controls.ts";
import type { Variable } from "../../core/task-type/task-type.ts";
import { readActions } from "../../core/task-type/template-actions.ts";
import { eachSourceOf } from "./step-items.ts";
import type { StepTable } from "./step-schema.ts";
import type { Note } from "./variables.ts";

/** The variables that the step's other keys name count as used. `named` has more of them. */
export function readUses(table: StepTable, named: readonly string[], note: Note): Uses | undefined {
  if (table.uses === undefined) return undefined;
  const source = eachSourceOf(table);
  // A member cannot work without the file that is its item.
  const files = source?.kind === "glob" ? ["{{.BLANKET_ITEM}}"] : [];
  const variables = [
    ...named,
    ...Object.keys(table.only_if ?? {}),
    ...(source?.kind === "variable" ? [source.name] : []),
    ...(JSON.stringify(table).match(/(?<=\{\{ *\.)\w+/g) ?? []),
  ];
  for (const entry of table.uses) {
    const path = entry.replaceAll(/\$BLANKET_ITEM\b|\$\{BLANKET_ITEM\}/g, "{{.BLANKET_ITEM}}");
    if (/^\$(?:[A-Za-z_]\w*|\{[A-Za-z_]\w*\})$/.test(path))
      variables.push(path.replaceAll(/\W/g, ""));
    else files.push(checkPath(path, note));
  }
  return { files: [...new Set(files)].toSorted(), variables: [...new Set(variables)].toSorted() };
}

function checkPath(path: string, note: Note): string {
  for (const { message } of readActions(path).faults) note("uses", message);
  const problem = pathProblem(path);
  if (problem !== undefined) note("uses", `${quoted(path)} in uses ${problem}.`);
  return path.replaceAll(/^(?:\.\/+)+|\/+$/g, "") || ".";
}

function pathProblem(path: string): string | undefined {
  if (/\$[{\w]/.test(path)) return "has a variable inside a path; write it as {{.NAME}}";
  if (path.startsWith("/"))
    return "is not a file of the run; remove it, as shared storage needs no entry";
  return outputPatternProblem(path.replaceAll(/\{\{[^{}]*\}\}/g, "x"));
}

/** The others lose their defaults. They stay declared, because a result or an item may set them. */
export function usedVariables(all: readonly Variable[], { variables }: Uses): readonly Variable[] {
  return all.map((variable) => {
    const { name, kind } = variable;
    return variables.includes(name) ? variable : { name, kind, presence: "optional" };
  });
}
