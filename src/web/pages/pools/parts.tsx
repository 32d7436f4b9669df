import { shortIdDigits } from "../../../core/ids.ts";
import type { PoolTaskView, PoolView } from "../../../core/pool/view.ts";
import { counted } from "../../../present/count.ts";
import { grantsNothing } from "../../../present/pool.ts";
import { link } from "../../api/urls.ts";
import { Badge, Meter, StateBadge } from "../../ui/badge.tsx";

export interface PoolProps {
  readonly pool: PoolView;
}

/** `At most 2 tasks at once and a rate of 10/m, for each CUSTOMER`. */
export function ruleText(pool: PoolView): string {
  if (grantsNothing(pool)) return "No task starts until it has a limit";
  const { limit, declaredLimit, overridden, rate, per } = pool;
  const declared = overridden && declaredLimit !== null ? ` (its types say ${declaredLimit})` : "";
  const rules = [
    limit !== null && `at most ${counted(limit, "task")} at once${declared}`,
    rate && `a rate of ${rate}`,
  ];
  const text = rules.filter(Boolean).join(" and ");
  return text.replace(/^./, (first) => first.toUpperCase()) + (per ? `, for each ${per}` : "");
}

/** Shows nothing for a pool that works. */
export function PoolBadge({ pool }: PoolProps) {
  if (pool.held !== null)
    return (
      <Badge tone="warning" icon="alert">
        Held
      </Badge>
    );
  if (grantsNothing(pool))
    return (
      <Badge tone="danger" icon="alert">
        Closed
      </Badge>
    );
  if (pool.pausedTypes)
    return (
      <Badge tone="warning" icon="pause">
        Type paused
      </Badge>
    );
  return null;
}

/** With `per`, the limit is not one on the total. */
export function UseOfPool({ pool: { holders, limit, per } }: PoolProps) {
  const { length } = holders;
  if (limit === null || per !== null) return <span class="pools-use">{length}</span>;
  const text = `${length} of ${limit}`;
  return (
    <span class="pools-use">
      <Meter
        label={`${text} in use`}
        total={Math.max(limit, length)}
        parts={[["active", length]]}
      />
      {text}
    </span>
  );
}

export function TypeLinks({ types }: { readonly types: readonly string[] }) {
  return (
    <div class="row pools-tags">
      {types.map((type) => (
        <a key={type} class="tag" href={link("types", type)}>
          <span class="truncate">{type}</span>
        </a>
      ))}
    </div>
  );
}

export function PoolTasks(props: {
  readonly tasks: readonly PoolTaskView[];
  readonly per: string | null;
  /** Shown if there are no tasks. */
  readonly none: string;
}) {
  const { tasks, per, none } = props;
  if (tasks.length === 0) return <p class="muted pools-none">{none}</p>;
  return (
    <table class="table pools-tasks">
      <thead>
        <tr>
          <th>State</th>
          <th>Task</th>
          {per !== null && <th class="truncate">{per}</th>}
          <th class="wide-only">Type</th>
          <th class="wide-only">Node</th>
          <th class="wide-only">Id</th>
        </tr>
      </thead>
      <tbody>
        {tasks.map(({ id, state, name, type, node, value }) => (
          <tr key={id}>
            <td>{state && <StateBadge state={state} />}</td>
            <td class="truncate">
              <a href={link("tasks", id)}>{name ?? type ?? id.slice(0, shortIdDigits)}</a>
            </td>
            {per !== null && <td class="truncate mono">{value ?? "–"}</td>}
            <td class="wide-only muted truncate">{type ?? "–"}</td>
            <td class="wide-only muted truncate">{node ?? "–"}</td>
            <td class="wide-only muted mono">{id.slice(0, shortIdDigits)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
