import Anser from "anser";
import { useLocation } from "preact-iso";
import { useRef } from "preact/hooks";

import { endpoint } from "../../../client/api/endpoint.ts";
import type { StepView } from "../../../core/group/view.ts";
import { hasFailed, isFinal, statedReason } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { open } from "../../api/request.ts";
import { link, withQuery } from "../../api/urls.ts";
import { useLoader, useQuery } from "../../api/use-query.ts";
import { StateBadge, toneOf } from "../../ui/badge.tsx";
import { byCaller } from "../../ui/by-caller.ts";
import { Icon } from "../../ui/icon.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { Card } from "../../ui/page.tsx";
import { Elapsed } from "../../ui/time.tsx";
import { type GraphStep, WorkflowGraph } from "./graph.tsx";
import { reasonOf } from "./member-grid.tsx";
import { Members } from "./members.tsx";
import { RetryFrom } from "./run-controls.tsx";

export interface RunProps {
  readonly run: TaskView;
  readonly steps: readonly StepView[];
}

/** The page that shows this step of a run in its graph. */
export function stepLink(run: string, step: string): string {
  return withQuery(link("tasks", run, "graph"), { step });
}

/** The graph of a run, and below it the step that the URL selects or that matters most. */
export function RunGraph({ run, steps }: RunProps) {
  const { query, route } = useLocation();
  const details = useRef<HTMLDivElement>(null);
  const selected = steps.find(({ name }) => name === query["step"]) ?? mostTelling(steps);

  function onOpen({ task }: GraphStep): void {
    if (task) route(link("tasks", task));
    else details.current?.querySelector<HTMLElement>('.members-cell[tabindex="0"]')?.focus();
  }

  return (
    <>
      <Card isFlush>
        <WorkflowGraph
          steps={steps}
          selected={selected?.name}
          onSelect={(name) => route(stepLink(run.id, name), true)}
          onOpen={onOpen}
        />
      </Card>
      <div ref={details}>
        {selected && <StepDetails key={selected.name} run={run} step={selected} />}
      </div>
    </>
  );
}

function mostTelling(steps: readonly StepView[]): StepView | undefined {
  return (
    steps.find(
      ({ state, allowFailure }) => (hasFailed(state) && !allowFailure) || state === "HELD",
    ) ??
    steps.find(({ state }) => state === "RUNNING") ??
    steps.find(({ state }) => !isFinal(state)) ??
    steps.findLast(({ state }) => state !== "SKIPPED") ??
    steps[0]
  );
}

function StepDetails({ run, step }: { readonly run: TaskView; readonly step: StepView }) {
  const { name, state, task, counts, attempts } = step;
  const { data: failed } = useQuery(
    "GET /task/:id",
    task !== null && hasFailed(state) ? { id: task } : undefined,
    { everyMs: Infinity },
  );
  const reason = failed ? reasonOf(failed) : statedReason(step);
  return (
    <section class="card stack" aria-label={`Step ${name}`}>
      <div class="row">
        <h2 class="truncate">{name}</h2>
        <StateBadge state={state} />
        <StepFacts step={step} />
        <RetryFrom run={run} step={step} />
        {task && (
          <a class="button" href={link("tasks", task)}>
            Open task
            <Icon name="chevron" />
          </a>
        )}
      </div>
      {reason && (counts === null || state === "SKIPPED") && (
        <p class="notice" data-tone={state === "SUCCESS" ? "neutral" : toneOf(state)}>
          <NodeText text={reason} />
        </p>
      )}
      <StepNotes step={step} />
      {counts && <Members group={run.id} step={name} counts={counts} />}
      {task && attempts.length > 0 && <LogEnd task={task} isOver={isFinal(state)} />}
    </section>
  );
}

function StepNotes({ step }: { readonly step: StepView }) {
  const { state, approval } = step;
  return (
    <>
      {step.allowFailure && hasFailed(state) && (
        <p class="muted">This step may fail without failing the run.</p>
      )}
      {approval?.by && (
        <p class="muted approval">
          {approval.question} {approval.answer === "approved" ? "Approved" : "Rejected"}{" "}
          {byCaller(approval.by)}.
        </p>
      )}
    </>
  );
}

function StepFacts({ step }: { readonly step: StepView }) {
  const { startedAt, node, attempts } = step;
  return (
    <span class="muted grow step-facts">
      {startedAt && <Elapsed of={step} />}
      {node && ` on ${node}`}
      {attempts.length > 1 && `, ${attempts.length} attempts`}
    </span>
  );
}

const logLines = 8;
const lineCharactersMax = 400;

/** A preview only: the task's page has the whole log, and explains why one is unavailable. */
function LogEnd({ task, isOver }: { readonly task: string; readonly isOver: boolean }) {
  const tail = endpoint("GET /task/:id/log/tail", { id: task, n: logLines });
  const { data } = useLoader(
    `${task} ${isOver}`,
    async (signal) => (await open(tail, { signal })).text(),
    { everyMs: isOver ? Infinity : 1_000, keepsPrevious: true },
  );
  const lines = Anser.ansiToText(data ?? "")
    .trimEnd()
    .split(/\r*\n/)
    .map((line) => line.slice(line.lastIndexOf("\r") + 1).slice(0, lineCharactersMax));
  return lines.some(Boolean) ? <pre class="step-log">{lines.join("\n")}</pre> : null;
}
