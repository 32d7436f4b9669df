import type { ComponentChildren } from "preact";

import type { TaskView } from "../../../core/task/task-view.ts";
import type { TaskGpuView } from "../../../core/task/usage-view.ts";
import { shortDuration } from "../../../present/times.ts";
import {
  cardsOf,
  cardText,
  cpuText,
  idleText,
  isNearLimit,
  isPeakMeasured,
  liveUsageOf,
  memoryText,
} from "../../../present/usage.ts";
import { useUsage } from "../../api/use-usage.ts";
import { Badge, Meter, type Tone } from "../../ui/badge.tsx";

/** What a running task uses now, or what its last attempt used. */
export function Usage({ task }: { readonly task: TaskView }) {
  const { state, group, usage, resources } = task;
  if (state === "RUNNING" && group === null) return <Live task={task} />;
  if (usage === null) return null;
  const [peak, limit] = [usage.memoryBytesPeak, resources["memory"]];
  return (
    <dl class="task-usage">
      <Item name="CPU time" text={shortDuration(usage.cpuMs)} />
      <Item
        name="Peak memory"
        text={isPeakMeasured(usage) ? memoryText(peak, limit) : "not measured"}
      >
        <Share used={peak} limit={limit} tone={isNearLimit(peak, limit) ? "warning" : "neutral"} />
      </Item>
      <Cards cards={cardsOf(task, undefined)} />
    </dl>
  );
}

/** The items are there before their values, so that the page does not move. */
function Live({ task }: { readonly task: TaskView }) {
  const readings = useUsage([task]);
  const live = liveUsageOf(task, readings?.tasks);
  const { cpus, memory } = task.resources;
  if (readings !== undefined && readings.missingNodes.length > 0)
    return <p class="task-usage">{task.node} does not report the task's usage.</p>;
  const bytes = live?.memoryBytes ?? 0;
  return (
    <dl class="task-usage">
      <Item name="CPU" text={live && cpuText(live.cpus, cpus)}>
        <Share used={live?.cpus ?? 0} limit={cpus} tone="active" />
      </Item>
      <Item name="Memory" text={live && memoryText(bytes, memory)}>
        <Share
          used={bytes}
          limit={memory}
          tone={isNearLimit(bytes, memory) ? "warning" : "active"}
        />
      </Item>
      <Item name="CPU time" text={live && shortDuration(live.cpuMs)} />
      <Item name="Peak memory" text={live && memoryText(live.memoryBytesPeak)} />
      <Cards cards={cardsOf(task, readings)} />
    </dl>
  );
}

function Cards({ cards }: { readonly cards: readonly TaskGpuView[] }) {
  return cards.map((card) => (
    <div key={card.id} class="task-gpu">
      <dt>GPU</dt>
      <dd>
        {cardText(card)}
        {card.idleMs !== undefined && <Badge tone="warning">{idleText(card.idleMs)}</Badge>}
      </dd>
    </div>
  ));
}

function Item(props: {
  readonly name: string;
  readonly text: string | undefined;
  readonly children?: ComponentChildren;
}) {
  return (
    <div>
      <dt>{props.name}</dt>
      <dd>
        {props.children}
        {props.text ?? "–"}
      </dd>
    </div>
  );
}

function Share(props: {
  readonly used: number;
  readonly limit: number | undefined;
  readonly tone: Tone;
}) {
  const { used, limit, tone } = props;
  if (limit === undefined) return null;
  const label = `${Math.round((100 * used) / limit)}% of the limit`;
  return <Meter label={label} total={limit} parts={[[tone, Math.min(used, limit)]]} />;
}
