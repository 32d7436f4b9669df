import { didYouMean } from "../did-you-mean.ts";
import { hasFailed, isFinal, taskStates, type TaskState } from "./state.ts";

/** Everyday words for states, and the states that each selects (docs/concepts.md). */
const synonyms: readonly (readonly [words: string, states: readonly TaskState[]])[] = [
  ["failed failure fail", taskStates.filter(hasFailed)],
  ["succeeded successful ok", ["SUCCESS"]],
  ["errored", ["ERROR"]],
  ["timeout", ["TIMEDOUT"]],
  ["cancelled canceled killed", ["STOPPED"]],
  ["queued pending", ["SCHEDULED", "BLOCKED", "WAITING"]],
  ["active", ["CLAIMED", "RUNNING"]],
  ["ended finished done", taskStates.filter(isFinal)],
];

/**
 * The states that a state's name or an everyday word selects. Ignores case, `_`, `-` and spaces.
 */
export function statesNamed(word: string): readonly TaskState[] | undefined {
  const plain = word.toLowerCase().replaceAll(/[ _-]/g, "");
  const state = taskStates.find((known) => known.toLowerCase() === plain);
  if (state !== undefined) return [state];
  return synonyms.find(([words]) => words.split(" ").includes(plain))?.[1];
}

/** Advice for a word that {@link statesNamed} rejects. */
export function adviseOnState(word: string): string {
  // Slurm and Kubernetes mean success by it, while other tools mean any end.
  if (/^completed?$/i.test(word)) return "did you mean succeeded or ended?";
  const close = didYouMean(word, [...taskStates, "failed", "queued", "active", "ended"]);
  if (close !== undefined) return `did you mean ${close}?`;
  return `use one of ${taskStates.join(", ")}, or failed, queued, active or ended`;
}
