import type { ComponentChildren } from "preact";

import type { StepView } from "../../../core/group/view.ts";
import { isFinal } from "../../../core/task/state.ts";
import { shortDuration } from "../../../present/times.ts";
import { link } from "../../api/urls.ts";
import { onTask, useQuery } from "../../api/use-query.ts";
import { useNumberParameter, useToggleParameter } from "../../app/parameters.ts";
import { iconOf, stateText, toneOf } from "../../ui/badge.tsx";
import { Icon } from "../../ui/icon.tsx";
import { Card } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { Elapsed, now } from "../../ui/time.tsx";
import { memberLabel } from "./member-grid.tsx";
import { type RunProps, stepLink } from "./run-graph.tsx";
import { type Span, spansOf, ticksFor, type Timed } from "./timeline.ts";

import "./gantt.css";

/** In Unix milliseconds. Unfinished bars reach `end`. */
interface Axis {
  readonly start: number;
  readonly end: number;
  readonly lengthMs: number;
}

const membersPerPage = 50;
const spanNames = { waiting: "waited", retried: "an earlier attempt ran", ran: "ran" } as const;

export function Gantt({ run, steps }: RunProps) {
  const times = steps
    .flatMap(({ launchedAt, finishedAt }) => [launchedAt, finishedAt])
    .flatMap((at) => (at === null ? [] : Date.parse(at)));
  const last = isFinal(run.state) ? Date.parse(run.finishedAt ?? run.lastUpdatedAt) : now.value;
  // A run can be submitted long before its start time.
  const [start, end] = [Math.min(last, ...times), Math.max(last, ...times)];
  const ticks = ticksFor(end - start);
  const axis = { start, end, lengthMs: ticks.at(-1)?.ms ?? 1 };
  return (
    <Card isFlush>
      <div class="gantt" style={{ "--intervals": ticks.length - 1 }}>
        <div class="gantt-row gantt-head">
          <span>Step</span>
          <div class="gantt-axis" aria-hidden="true">
            {ticks.slice(0, -1).map(({ label }) => (
              <span key={label}>{label}</span>
            ))}
          </div>
          <span class="number">Ran</span>
        </div>
        {steps.map((step) => (
          <StepRows key={step.name} run={run.id} step={step} axis={axis} />
        ))}
        <ul class="group-legend">
          <Key kind="waiting" tone="neutral" text="Waiting" />
          <Key kind="ran" tone="active" text="Running" />
          <Key kind="ran" tone="success" text="Succeeded" />
          <Key kind="ran" tone="danger" text="Failed" />
          <Key kind="retried" tone="warning" text="Retried" />
        </ul>
      </div>
    </Card>
  );
}

function Key(props: { readonly kind: Span["kind"]; readonly tone: string; readonly text: string }) {
  return (
    <li>
      <span class="gantt-span" data-kind={props.kind} data-tone={props.tone} />
      {props.text}
    </li>
  );
}

interface StepProps {
  readonly run: string;
  readonly step: StepView;
  readonly axis: Axis;
}

function StepRows({ run, step, axis }: StepProps) {
  const [isOpen, toggle] = useToggleParameter("open", step.name);
  const { name, task, counts } = step;
  return (
    <>
      <Row timed={step} axis={axis}>
        <a class="truncate" title={name} href={task ? link("tasks", task) : stepLink(run, name)}>
          {name}
        </a>
        {counts !== null && counts.total > 0 && (
          <button
            type="button"
            class="tag gantt-fold"
            aria-label={`${counts.total} members of ${name}`}
            aria-expanded={isOpen}
            onClick={toggle}
          >
            {counts.total}
            <Icon name="chevron" />
          </button>
        )}
      </Row>
      {isOpen && <MemberRows run={run} step={step} axis={axis} />}
    </>
  );
}

function MemberRows({ run, step, axis }: StepProps) {
  const [offset, setOffset] = useNumberParameter(`offset.${step.name}`, 0);
  const filter = { parent: run, step: step.name, retried: false, limit: membersPerPage, offset };
  const query = useQuery("GET /task/", filter, { on: onTask(run), keepsPrevious: true });
  const total = step.counts?.total ?? 0;
  return (
    <div class="gantt-members">
      <Loaded query={query}>
        {(members) => (
          <>
            {members.map((member) => (
              <Row key={member.id} timed={{ ...member, launchedAt: member.createdAt }} axis={axis}>
                <a class="truncate" title={memberLabel(member)} href={link("tasks", member.id)}>
                  {memberLabel(member)}
                </a>
              </Row>
            ))}
            {members.length < total && (
              <div class="row gantt-pages muted">
                {members.length === 0
                  ? "No further members to show"
                  : `${offset + 1}–${offset + members.length} of ${total}, oldest first`}
                {offset > 0 && (
                  <button
                    type="button"
                    class="button"
                    onClick={() => setOffset(offset - membersPerPage)}
                  >
                    Earlier
                  </button>
                )}
                {members.length === membersPerPage && offset + membersPerPage < total && (
                  <button
                    type="button"
                    class="button"
                    onClick={() => setOffset(offset + membersPerPage)}
                  >
                    Later
                  </button>
                )}
              </div>
            )}
          </>
        )}
      </Loaded>
    </div>
  );
}

function Row(props: {
  readonly timed: Timed & Pick<StepView, "reason">;
  readonly axis: Axis;
  readonly children: ComponentChildren;
}) {
  const { timed, axis, children } = props;
  const spans = spansOf(timed, axis.end);
  const share = (ms: number): string => `${(100 * ms) / axis.lengthMs}%`;
  const texts = spans.map(({ kind, from, to }) => `${spanNames[kind]} ${shortDuration(to - from)}`);
  return (
    <div class="gantt-row" data-tone={toneOf(timed.state)}>
      <div class="gantt-name">
        <Icon name={iconOf(timed.state)} />
        {children}
      </div>
      <div
        class="gantt-track"
        role="img"
        aria-label={[stateText(timed.state), ...texts].join(", ")}
      >
        {spans.length === 0 && <span class="gantt-note truncate">{timed.reason}</span>}
        {spans.map(({ kind, from, to }, place) => (
          <span
            key={place}
            class="gantt-span"
            data-kind={kind}
            data-tone={kind === "retried" ? "warning" : undefined}
            title={texts[place]}
            style={{ left: share(from - axis.start), width: share(to - from) }}
          />
        ))}
      </div>
      <span class="number muted">
        <Elapsed of={timed} />
      </span>
    </div>
  );
}
