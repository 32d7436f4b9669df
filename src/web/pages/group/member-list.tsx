import { itemView } from "../../../core/pack/item-view.ts";
import { isFinal } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { api } from "../../api/request.ts";
import { useLoader } from "../../api/use-query.ts";
import { StateBadge } from "../../ui/badge.tsx";
import { Card } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { memberLabel, memberLink, reasonOf } from "./member-grid.tsx";

/** A member, or an item of a pack. */
export type Listed = TaskView & { readonly isItem?: boolean };

export async function loadItems(pack: TaskView): Promise<readonly Listed[]> {
  const items = await api("GET /task/:id/items", { id: pack.id });
  return items.map(({ log: _log, ...item }) =>
    Object.assign(itemView(pack, item), { id: item.task, isItem: true }),
  );
}

export function MemberList({ members }: { readonly members: readonly Listed[] }) {
  return (
    <ul class="members-list">
      {members.map(({ isItem = false, ...task }) => (
        <li key={`${task.id} ${task.index}`}>
          <StateBadge state={task.state} />
          <a
            class="truncate"
            href={memberLink(task.id, task.index, isItem)}
            title={task.item ?? ""}
          >
            {memberLabel(task)}
          </a>
          <span class="muted">{reasonOf(task)}</span>
        </li>
      ))}
    </ul>
  );
}

export function PackItems({ pack }: { readonly pack: TaskView }) {
  const query = useLoader(`${pack.id} ${pack.state}`, () => loadItems(pack), {
    everyMs: isFinal(pack.state) ? 30_000 : 2_000,
    keepsPrevious: true,
  });
  return (
    <Card title="Items">
      <Loaded query={query}>{(items) => <MemberList members={items} />}</Loaded>
    </Card>
  );
}
