import type { InputChange, StepRetryView } from "../core/group/view.ts";
import { harmless } from "./harmless.ts";

const namedMax = 5;

/** Says what has changed for the steps of a retry. Steps with the same changes share a line. */
export function changeLines(steps: readonly StepRetryView[]): readonly string[] {
  const changed = steps.filter(({ changes = [] }) => changes.length > 0);
  const byText = Map.groupBy(changed, ({ changes = [] }) => listOf(changes.map(changeText)));
  const lines = [...byText].map(([text, those]) => `Changed for ${namesOf(those)}: ${text}`);
  const sharing = steps.filter(({ sharesItems }) => sharesItems);
  if (sharing.length > 0) {
    lines.push(
      `Each member of ${namesOf(sharing)} gets all files, so all run again. To repeat only those whose item has changed, write uses = ["{{.BLANKET_ITEM}}"], and add the step's other files and variables.`,
    );
  }
  const guessed = steps.filter(({ isPrecaution, sharesItems }) => isPrecaution && !sharesItems);
  if (guessed.length === 0) return lines;
  return [
    ...lines,
    `Repeated only to be safe: ${namesOf(guessed)}. List a step's files and variables in its key uses, and later retries keep it unless those change.`,
  ];
}

function changeText({ kind, name }: InputChange): string {
  if (kind === "unknown" && name !== "")
    return `possibly files in ${name}, which cannot be compared`;
  if (kind === "unknown") return "possibly a key or file whose earlier version is unknown";
  return kind === "variable" ? `$${name}` : `the ${kind} ${name}`;
}

/** The only step of an array has no name. */
function namesOf(steps: readonly StepRetryView[]): string {
  return listOf(steps.map(({ name }) => name || "members that had succeeded"));
}

function listOf(names: readonly string[]): string {
  return (
    harmless(names.slice(0, namedMax).join(", ")) + (names.length > namedMax ? " and more" : "")
  );
}
