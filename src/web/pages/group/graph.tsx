import { useLayoutEffect, useRef, useState } from "preact/hooks";

import type { StepView } from "../../../core/group/view.ts";
import { isFinal } from "../../../core/task/state.ts";
import { useLoader } from "../../api/use-query.ts";
import { GroupMeter, iconOf, stateText, type Tone, toneOf } from "../../ui/badge.tsx";
import { Icon } from "../../ui/icon.tsx";
import { Loaded } from "../../ui/states.tsx";
import { Elapsed } from "../../ui/time.tsx";
import { card, type Layout, neighbour } from "./graph-geometry.ts";
import { Viewport } from "./viewport.tsx";

import "./graph.css";

/** A step of a run, or of a task type, which has no state. */
export type GraphStep = Pick<StepView, "name" | "needs"> &
  Partial<StepView> & {
    /** For a step without a state: a line below its name, such as its command. */
    readonly note?: string;
    /** For a step without a state: its `only_if` and `approve`, in words. */
    readonly gates?: readonly string[];
  };

interface GraphProps {
  readonly steps: readonly GraphStep[];
  readonly selected?: string | undefined;
  readonly onSelect?: (name: string) => void;
  /** Called for a double click, and for Enter on the selected step. */
  readonly onOpen?: (step: GraphStep) => void;
}

const verticalBelowPx = 560;

/** The steps of a workflow as cards, with edges from the steps that they need. */
export function WorkflowGraph(props: GraphProps) {
  const { steps, selected } = props;
  const box = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setRoom(box.current?.clientWidth ?? 0));
    if (box.current) observer.observe(box.current);
    return () => observer.disconnect();
  }, []);
  const isVertical = room < verticalBelowPx;
  const shape = JSON.stringify([isVertical, steps.map(({ name, needs }) => [name, needs])]);
  const laidOut = useRef<{ shape: string; layout: Layout } | undefined>(undefined);
  const query = useLoader(
    room === 0 ? undefined : shape,
    async () => {
      if (laidOut.current?.shape !== shape) {
        const { layOut } = await import("./graph-layout.ts");
        laidOut.current = { shape, layout: layOut(steps, isVertical) };
      }
      return laidOut.current.layout;
    },
    { everyMs: Infinity, keepsPrevious: true },
  );
  return (
    <div ref={box} class="graph" role="group" aria-label="Workflow graph">
      <Loaded query={query}>
        {(layout) => (
          <Viewport
            {...layout}
            room={room}
            start={layout.centres.get(selected ?? steps[0]?.name ?? "")}
          >
            <Edges layout={layout} {...props} />
            <Cards layout={layout} {...props} />
          </Viewport>
        )}
      </Loaded>
      {Boolean(query.data?.omitted) && (
        <p class="graph-note muted">
          The {query.data?.omitted} longest arrows are hidden. Point at a step to see what it needs.
        </p>
      )}
    </div>
  );
}

function Edges({ layout, steps, selected }: GraphProps & { readonly layout: Layout }) {
  const byName = new Map(steps.map((step) => [step.name, step]));
  return (
    <svg class="graph-edges" width={layout.width} height={layout.height} aria-hidden="true">
      {layout.edges.map(({ from, to, path }) => {
        const { state, startedAt, if: condition } = byName.get(to) ?? {};
        const source = byName.get(from)?.state;
        // An edge has a colour once the run has passed along it.
        const tone = source && startedAt ? toneOf(state === "RUNNING" ? state : source) : undefined;
        return (
          <path
            key={`${from} ${to}`}
            d={path}
            data-tone={tone}
            data-if={condition}
            data-selected={from === selected || to === selected || undefined}
          />
        );
      })}
    </svg>
  );
}

function Cards(props: GraphProps & { readonly layout: Layout }) {
  const { layout, steps, selected, onSelect, onOpen } = props;
  const tabStop = selected ?? steps[0]?.name;

  function onKeyDown(event: KeyboardEvent, step: GraphStep): void {
    const next = neighbour(layout, step.name, event.key);
    if (event.key === "Enter" && step.name === selected) onOpen?.(step);
    else if (next === undefined) return;
    event.preventDefault();
    if (next === undefined) return;
    const cards = (event.currentTarget as HTMLElement).parentElement;
    cards?.querySelector<HTMLElement>(`[data-step="${CSS.escape(next)}"]`)?.focus();
    onSelect?.(next);
  }

  return steps.map((step) => {
    const centre = layout.centres.get(step.name);
    if (centre === undefined) return null;
    const [left, top] = [centre.x - card.width / 2, centre.y - card.height / 2];
    return (
      <button
        key={step.name}
        type="button"
        class="graph-step"
        style={{
          left: `${left}px`,
          top: `${top}px`,
          width: `${card.width}px`,
          height: `${card.height}px`,
        }}
        data-step={step.name}
        data-state={step.state}
        data-array={step.isArray || undefined}
        data-tone={toneOfStep(step)}
        title={tooltipOf(step)}
        aria-pressed={onSelect && step.name === selected}
        tabIndex={step.name === tabStop ? 0 : -1}
        onClick={() => onSelect?.(step.name)}
        onDblClick={() => onOpen?.(step)}
        onKeyDown={(event) => onKeyDown(event, step)}
      >
        <CardContent step={step} />
      </button>
    );
  });
}

function toneOfStep(step: GraphStep): Tone {
  if (awaitsAnswer(step)) return "warning";
  return step.state ? toneOf(step.state) : "neutral";
}

function awaitsAnswer({ state, approval }: GraphStep): boolean {
  return state !== undefined && approval?.answer === null && !isFinal(state);
}

function tooltipOf({ name, needs, reason, note, gates = [] }: GraphStep): string {
  const needed = needs.length > 0 && `needs ${needs.join(", ")}`;
  return [name, reason ?? note, needed, ...gates].filter(Boolean).join("\n");
}

function conditionsOf({ if: condition, allowFailure, gates = [] }: GraphStep): string {
  return [
    condition === "failure" && "on failure",
    condition === "no_failure" && "unless failed",
    condition === "always" && "always",
    allowFailure && "may fail",
    gates.length > 0 && "conditional",
  ]
    .filter(Boolean)
    .join(", ");
}

function labelOf(step: GraphStep): string | undefined {
  if (awaitsAnswer(step)) return "Needs approval";
  return step.state && stateText(step.state);
}

function CardContent({ step }: { readonly step: GraphStep }) {
  const { state, counts, node, startedAt = null, finishedAt = null } = step;
  const conditions = conditionsOf(step);
  const label = labelOf(step);
  return (
    <>
      <span class="graph-icon">
        <Icon name={state ? iconOf(state) : step.isArray ? "grid" : "play"} />
      </span>
      <span class="graph-name truncate">{step.name}</span>
      <span class="graph-time number">
        {startedAt && <Elapsed of={{ startedAt, finishedAt }} />}
      </span>
      {counts && !awaitsAnswer(step) ? (
        <span class="graph-detail">
          <span class="visually-hidden">{label}</span>
          <GroupMeter counts={counts} />
          <span class="number">
            {counts.total - counts.waiting - counts.running - counts.skipped}/{counts.total}
          </span>
        </span>
      ) : (
        <span class="graph-detail">
          {label && <span class="graph-state">{label}</span>}
          <span class="truncate">{node ?? step.note ?? (step.isArray ? "array" : "")}</span>
        </span>
      )}
      {conditions !== "" && <span class="graph-condition">{conditions}</span>}
      {step.needs.length > 0 && <span class="visually-hidden">needs {step.needs.join(", ")}</span>}
    </>
  );
}
