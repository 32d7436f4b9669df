import { bytesText } from "../../../core/bytes.ts";
import { diskProblem } from "../../../core/health/disk.ts";
import type { Finding } from "../../../core/health/finding.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import type { WorkerView } from "../../../core/worker.ts";
import { findingText } from "../../../present/health/finding.ts";
import { nodeCondition, problemsOn } from "../../../present/health/node-condition.ts";
import { isOutOfSync } from "../../../present/health/nodes.ts";
import { allSlots, autoSlotsText } from "../../../present/node-limits.ts";
import { isAsleep } from "../../../present/sleep.ts";
import { shortDuration } from "../../../present/times.ts";
import { Badge, Meter } from "../../ui/badge.tsx";
import { conditionLooks } from "../../ui/node-condition.ts";
import { NodeText } from "../../ui/node-text.tsx";

export interface NodeProps {
  readonly node: NodeView;
  /** Of all nodes. Undefined while they load. */
  readonly workers: readonly WorkerView[] | undefined;
}

export function isPresent({ state }: NodeView): boolean {
  return state === "alive" || state === "suspect";
}

interface HealthProps {
  readonly node: NodeView;
  /** Of the health report. Undefined while it loads. */
  readonly findings: readonly Finding[] | undefined;
}

export function HealthBadge({ node, findings, workers }: HealthProps & NodeProps) {
  const condition = nodeCondition(node, findings, workers);
  return (
    <>
      {node.sleeps && !isAsleep(node) && (
        <Badge tone="neutral" icon="moon">
          Sleeps
        </Badge>
      )}
      <Badge {...conditionLooks[condition]}>
        {condition.charAt(0).toUpperCase() + condition.slice(1)}
      </Badge>
    </>
  );
}

export function Problems({ node, findings = [] }: HealthProps) {
  return problemsOn(node, findings).map((problem) => (
    <p
      key={problem.text}
      class="notice"
      data-tone={problem.severity === "bad" ? "danger" : "warning"}
    >
      <NodeText text={findingText(problem)} />
    </p>
  ));
}

export function syncText(node: NodeView): string {
  const { evidence, syncing, lag } = node;
  if (syncing) return "catching up";
  if (evidence === "self") return "serves this page";
  return isOutOfSync(node) ? `out of sync for ${shortDuration(lag * 1_000)}` : "in sync";
}

/** Relative to the node that serves the page. Empty if unknown. */
export function clockText({ evidence, clockOffsetMs }: NodeView): string {
  if (evidence === "self" || clockOffsetMs === null) return "";
  const size = Math.abs(clockOffsetMs);
  if (size < 1) return "clock within 1ms";
  return `clock ${shortDuration(size)} ${clockOffsetMs > 0 ? "ahead" : "behind"}`;
}

/**
 * Workers are more current than the slots that a node gossips, and include those that finish up.
 */
function slotsOf({ node, workers }: NodeProps): { busy: number; total: number } {
  const own = workers?.filter((worker) => worker.node === node.name) ?? [];
  const { total, free } = allSlots(node);
  if (own.length === 0) return { busy: total - free, total };
  const usable = own.filter(({ state, task }) => state === "idle" || task !== null);
  return { busy: usable.filter(({ task }) => task !== null).length, total: usable.length };
}

export function Gauges(props: NodeProps) {
  const { load, disk, autoSlots } = props.node;
  const { busy, total } = slotsOf(props);
  const used = disk.totalBytes - disk.freeBytes;
  return (
    <dl class="nodes-gauges">
      <div>
        <dt title={autoSlots && autoSlotsText(autoSlots)}>
          {autoSlots ? `Slots (auto, ${autoSlots.min}–${autoSlots.max})` : "Slots"}
        </dt>
        <dd>
          <span>
            <strong>{busy}</strong> of {total} busy
          </span>
          <Meter label={`${busy} of ${total} busy`} total={total} parts={[["active", busy]]} />
        </dd>
      </div>
      <div>
        <dt>Disk</dt>
        <dd>
          <span>
            <strong>{disk.totalBytes > 0 ? bytesText(disk.freeBytes) : "–"}</strong> free
          </span>
          <Meter
            label={`${bytesText(used)} of ${bytesText(disk.totalBytes)} used`}
            total={disk.totalBytes}
            parts={[[diskProblem(props.node) ? "warning" : "neutral", used]]}
          />
        </dd>
      </div>
      <div>
        <dt>Load</dt>
        <dd title="Averages over 1, 5 and 15 minutes">
          <strong>{load[0]?.toFixed(2) ?? "–"}</strong>
          <span class="nodes-averages">
            {load
              .slice(1)
              .map((average) => average.toFixed(2))
              .join(" · ")}
          </span>
        </dd>
      </div>
    </dl>
  );
}

interface TagsProps {
  readonly tags: readonly string[];
  /**
   * Shows only a few tags. A node detects dozens, so those that not all of these nodes have come
   * first.
   */
  readonly among?: readonly NodeView[];
}

const fewTags = 2;

export function Tags({ tags, among }: TagsProps) {
  const isTelling = (tag: string): boolean =>
    !tag.startsWith("node:") && among?.some((node) => !node.tags.includes(tag)) === true;
  const sorted = tags.toSorted((a, b) => Number(isTelling(b)) - Number(isTelling(a)));
  const rest = among === undefined ? [] : sorted.splice(fewTags);
  return (
    <span class={among ? "row nodes-tags few" : "row nodes-tags"}>
      {sorted.map((tag) => (
        <span key={tag} class="tag" title={tag}>
          <span class="truncate">{tag}</span>
        </span>
      ))}
      {rest.length > 0 && (
        <span class="tag" title={rest.join(", ")}>
          +{rest.length}
        </span>
      )}
    </span>
  );
}
