import { runCancelled, type StepView } from "../../core/group/view.ts";
import { hasFailed, statedReason, type TaskState } from "../../core/task/state.ts";
import { ranFor } from "../../present/times.ts";
import { colourOf } from "../present/colour.ts";
import { shortId } from "../present/short-id.ts";
import { renderTable, type ListScreen } from "../present/table.ts";
import { countsText } from "../present/task-detail.ts";

/** Deeper steps are not indented further, so that a long chain fits on the screen. */
const depthMax = 8;

/** Draws each step below the step that it needs last. Its other needs are named in its row. */
export function renderStepTree(steps: readonly StepView[], screen: ListScreen): string {
  const parents = parentsOf(steps);
  const children = Map.groupBy(steps, ({ name }) => parents.get(name));
  const rows: Parameters<typeof renderTable>[1][number][] = [];

  function draw(parent: string | undefined, indent: string, depth: number): void {
    const own = children.get(parent) ?? [];
    for (const step of own) {
      const isLast = step === own.at(-1);
      const [branch, below] = depth === 0 ? ["", ""] : isLast ? ["└─ ", "   "] : ["├─ ", "│  "];
      rows.push([
        indent + branch + step.name,
        { text: step.state, colour: colourOf(step.state) },
        step.node ?? "-",
        ranFor(step, screen.now),
        step.task === null ? "-" : shortId(step.task),
        stepDetail(step, depth > depthMax ? undefined : parent),
      ]);
      draw(step.name, depth < depthMax ? indent + below : indent, depth + 1);
    }
  }

  draw(undefined, "", 0);
  return renderTable(["STEP", "STATE", "NODE", "RAN", "TASK", ""], rows, screen);
}

/** For each step that needs others: the one at the end of the longest chain. */
function parentsOf(steps: readonly StepView[]): ReadonlyMap<string, string> {
  const needsOf = new Map(steps.map(({ name, needs }) => [name, needs]));
  const depths = new Map<string, number>();
  const parents = new Map<string, string>();
  function depthOf(name: string): number {
    const known = depths.get(name);
    if (known !== undefined) return known;
    let depth = 0;
    for (const need of needsOf.get(name) ?? []) {
      if (depthOf(need) + 1 < depth) continue;
      depth = depthOf(need) + 1;
      parents.set(name, need);
    }
    depths.set(name, depth);
    return depth;
  }
  for (const { name } of steps) depthOf(name);
  return parents;
}

export function stepDetail(step: StepView, drawnBelow: string | undefined): string {
  const others = step.needs.filter((need) => need !== drawnBelow);
  return [
    statedReason(step) ?? (step.counts === null ? "" : countsText(step.counts)),
    step.allowFailure && hasFailed(step.state) ? "allowed to fail" : "",
    answerText(step),
    others.length === 0 ? "" : `${drawnBelow ? "also " : ""}needs ${others.join(", ")}`,
    conditionText(step),
  ]
    .filter((part) => part !== "")
    .join("; ");
}

/** The reason of a rejected step already says who rejected it. */
function answerText({ approval }: StepView): string {
  if (!approval?.answer) return "";
  return approval.answer === "approved"
    ? `approved by ${approval.by}: ${approval.question}`
    : approval.question;
}

function conditionText({ if: condition, state, reason }: StepView): string {
  if (condition === "no_failure") return "runs unless a step that it needs fails";
  if (condition !== "always") return condition === "failure" ? "runs on failure" : "";
  if (state !== "SKIPPED") return "always runs";
  return reason === runCancelled ? "only `cancel --teardown` runs it" : "";
}

/** A step or a task in a graph. `needs` has the names of other nodes. */
export interface GraphNode {
  readonly name: string;
  readonly label?: string;
  readonly needs: readonly { readonly name: string; readonly on: StepView["if"] }[];
  readonly state?: TaskState | undefined;
}

const fills = { red: "#ffd8d3", green: "#c8e1ff", yellow: "#fff1b8", done: "#d2f4d3" } as const;

/** A Mermaid flowchart. Names appear only inside quoted labels, so none can be read as syntax. */
export function renderMermaid(nodes: readonly GraphNode[]): string {
  const ids = new Map(nodes.map(({ name }, number) => [name, `n${number}`]));
  const boxes = nodes.map(({ name, label = name, state }) => {
    const text = mermaidText(label) + (state === undefined ? "" : `<br>${state}`);
    return `${ids.get(name)}["${text}"]`;
  });
  const arrows = nodes.flatMap(({ name, needs }) =>
    needs.map(({ name: need, on }) => {
      const arrow = on === "success" ? "-->" : `-. ${on} .->`;
      return `${ids.get(need)} ${arrow} ${ids.get(name)}`;
    }),
  );
  const styles = nodes.flatMap(({ name, state }) => {
    const kind = state === "SUCCESS" ? "done" : state && colourOf(state);
    return kind === undefined ? [] : `style ${ids.get(name)} fill:${fills[kind]},color:#000`;
  });
  const lines = [...boxes, ...arrows, ...styles].map((line) => `  ${line}\n`);
  return `flowchart TD\n${lines.join("")}`;
}

function mermaidText(text: string): string {
  return text.replaceAll(/[^\p{L}\p{N} _./=,-]/gu, (one) => `#${one.codePointAt(0)};`);
}

export function stepNodes(
  steps: readonly (Pick<StepView, "name" | "needs" | "if"> & Pick<GraphNode, "state" | "label">)[],
): readonly GraphNode[] {
  return steps.map(({ name, label = name, needs, if: on, state }) => ({
    name,
    label,
    state,
    needs: needs.map((need) => ({ name: need, on })),
  }));
}
