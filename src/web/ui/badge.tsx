import type { ComponentChildren } from "preact";

import { describeCounts } from "../../core/group/counts.ts";
import type { GroupCounts } from "../../core/task/group-view.ts";
import type { TaskState } from "../../core/task/state.ts";
import { Icon, type IconName } from "./icon.tsx";

/** `data-tone` sets the colours `--tone`, `--tone-text` and `--tone-soft` of an element. */
export type Tone = "success" | "danger" | "warning" | "active" | "neutral";

const looks: Readonly<Record<TaskState, readonly [Tone, IconName]>> = {
  SCHEDULED: ["neutral", "clock"],
  BLOCKED: ["neutral", "hourglass"],
  WAITING: ["neutral", "circle"],
  PAUSED: ["warning", "pause"],
  HELD: ["warning", "alert"],
  CLAIMED: ["active", "spinner"],
  RUNNING: ["active", "spinner"],
  SUCCESS: ["success", "check"],
  ERROR: ["danger", "close"],
  TIMEDOUT: ["danger", "clock"],
  STOPPED: ["neutral", "stop"],
  EXPIRED: ["warning", "clock"],
  SKIPPED: ["neutral", "skip"],
  LOST: ["danger", "alert"],
};

export function toneOf(state: TaskState): Tone {
  return looks[state][0];
}

export function iconOf(state: TaskState): IconName {
  return looks[state][1];
}

export function stateText(state: TaskState): string {
  return state.charAt(0) + state.slice(1).toLowerCase().replace("dout", "d out");
}

export function Badge(props: {
  readonly tone: Tone;
  readonly icon?: IconName;
  readonly children: ComponentChildren;
}) {
  return (
    <span class="badge" data-tone={props.tone}>
      {props.icon && <Icon name={props.icon} />}
      {props.children}
    </span>
  );
}

export function StateBadge({ state }: { readonly state: TaskState }) {
  return (
    <Badge tone={toneOf(state)} icon={iconOf(state)}>
      {stateText(state)}
    </Badge>
  );
}

interface MeterProps {
  readonly label: string;
  readonly total: number;
  readonly parts: readonly (readonly [Tone, number])[];
}

/** A bar of parts of a total. */
export function Meter({ label, total, parts }: MeterProps) {
  return (
    <span class="meter" role="img" aria-label={label} title={label}>
      {parts
        .filter(([, size]) => size > 0)
        .map(([tone, size]) => (
          <span key={tone} data-tone={tone} style={{ width: `${(100 * size) / total}%` }} />
        ))}
    </span>
  );
}

export function GroupMeter({ counts }: { readonly counts: GroupCounts }) {
  const parts = [
    ["success", counts.succeeded],
    ["danger", counts.failed],
    ["neutral", counts.cancelled + counts.skipped],
    ["active", counts.running],
  ] as const;
  return <Meter label={describeCounts(counts)} total={counts.total} parts={parts} />;
}
