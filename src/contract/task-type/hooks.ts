import Type, { type Static } from "typebox";

import { isPointer } from "../../core/hook/payload.ts";
import { isTable } from "../../core/input/is-table.ts";
import { limits } from "../../core/limits.ts";
import { secretNameFault } from "../../core/named/secret.ts";
import { inputRulesOf, isPassed } from "../../core/rights/restriction.ts";
import { readEnvironment } from "../../core/task-type/environment.ts";
import { type Hook, schemes } from "../../core/task-type/hook-table.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";

type Table = Readonly<Record<string, unknown>>;
type Note = (key: string, message: string) => void;

const pairs = (description: string) =>
  Type.Optional(Type.Unsafe<Table>({ type: "object", description }));

export const hookTables = Type.Array(
  Type.Object(
    {
      name: Type.String({ description: "The NAME in POST /hook/NAME. Unique in the cluster." }),
      verify: Type.Enum([...schemes], { description: "How the sender proves who it is." }),
      secret: Type.String({ description: "The name of the secret that the sender also has." }),
      match: pairs(
        "The value, or a list of values, that each JSON pointer must lead to, or { not = VALUES }.",
      ),
      variables: pairs("A JSON pointer for each variable that the payload sets."),
    },
    { additionalProperties: false },
  ),
  { maxItems: limits.typeHooksMax, description: "Webhooks that start a task of an applied type." },
);

export function readHooks(
  type: TaskType,
  document: { readonly hook?: Static<typeof hookTables> },
  note: Note,
): Pick<TaskType, "hooks"> {
  const hooks = document.hook?.map((table, index, tables): Hook => {
    const noteAt: Note = (key, message) => note(`hook[${index}].${key}`, message);
    const { name, verify, secret, match = {}, variables = {} } = table;
    if (!/^[A-Za-z0-9][\w.-]*$/.test(name) || name.length > limits.hookNameBytesMax) {
      const rule = `use up to ${limits.hookNameBytesMax} letters, digits and _ . -, starting with a letter or digit`;
      noteAt("name", `${quoted(name)} is not a valid name for a hook: ${rule}.`);
    } else if (tables.findIndex((other) => other.name === name) < index) {
      noteAt("name", `two hooks are named ${name}: rename one of them.`);
    }
    // The text is not quoted, because it may be the secret's value.
    if (secretNameFault(secret) !== undefined) {
      noteAt("secret", "secret must be a name such as GIT_HOOK: see `blanket secret set`.");
    } else if (type.secrets.includes(secret)) {
      noteAt("secret", `tasks could forge deliveries with ${secret}: remove it from secrets.`);
    }
    for (const fault of variableFaults(type, document, variables)) noteAt("variables", fault);
    const pointers = variables as Hook["variables"];
    return { name, verify, secret, ...readMatch(match, noteAt), variables: pointers };
  });
  return hooks === undefined ? {} : { hooks };
}

function readMatch(table: Table, note: Note): Pick<Hook, "match" | "matchNot"> {
  const match: Record<string, readonly string[]> = {};
  const matchNot: Record<string, readonly string[]> = {};
  for (const [pointer, given] of Object.entries(table)) {
    const isNot = isTable(given) && Object.keys(given).join() === "not";
    const values = [isNot ? given["not"] : given].flat();
    if (!isPointer(pointer)) note("match", `the key ${quoted(pointer)} ${pointerRule}.`);
    if (values.length > 0 && values.every(hasOneSpelling)) {
      (isNot ? matchNot : match)[pointer] = values.map(String);
    } else {
      const kinds = "a string, an integer, a boolean or a list of them";
      note("match", `${quoted(pointer)} needs ${kinds}, alone or in { not = … }.`);
    }
  }
  return { match, ...(Object.keys(matchNot).length > 0 && { matchNot }) };
}

function hasOneSpelling(value: unknown): boolean {
  return typeof value === "string" || typeof value === "boolean" || Number.isSafeInteger(value);
}

/** Like a restricted token, a hook cannot override what a step decides. */
function* variableFaults(type: TaskType, document: object, variables: Table): Generator<string> {
  const rules = inputRulesOf(type.name, document);
  for (const [name, pointer] of Object.entries(variables)) {
    if (typeof pointer !== "string" || !isPointer(pointer)) {
      yield `the value of ${quoted(name)} ${pointerRule}.`;
    }
    const reading = readEnvironment({ [name]: "" });
    if (reading.kind === "problems") yield* reading.problems.map(({ message }) => message);
    const isDeclared = rules.variables.some((one) => one.name === name);
    if (isPassed(rules, name)) {
      yield `a hook cannot set ${name}, because a step passes its own value to another type: use another name.`;
    } else if (rules.stepOnly.includes(name) || (type.isStrict && !isDeclared)) {
      yield `this type takes only declared variables: add environment.required = [{ name = ${quoted(name)} }] at the top of the file.`;
    }
  }
  // A step's required variable may be the result of another step.
  for (const { name, presence } of type.steps === undefined ? type.variables : []) {
    if (presence === "required" && !Object.hasOwn(variables, name)) {
      yield `${type.name} needs the variable ${name}: add it to the hook's variables, or give it a default.`;
    }
  }
}

const pointerRule =
  'must be a JSON pointer such as "/repository/name", with ~0 for a ~ and ~1 for a / inside a key';

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 80));
}
