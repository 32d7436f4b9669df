import { link, withQuery } from "../../api/urls.ts";
import { onTask, useQuery } from "../../api/use-query.ts";
import { Card } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { TaskTable } from "../../ui/task-table.tsx";

/** The members of the latest try, with their nodes, which a grid would not show. */
export function Gang({ id, size }: { readonly id: string; readonly size: number }) {
  const filter = { parent: id, reverseSort: true, limit: size };
  const query = useQuery("GET /task/", filter, { on: onTask(id) });
  const all = <a href={withQuery(link("tasks"), { parent: id })}>All tries</a>;
  return (
    <Card title="Members by rank" actions={all} isFlush>
      <Loaded query={query}>
        {(members) =>
          members.length === 0 ? (
            <Empty icon="server" title="No member has started" />
          ) : (
            <TaskTable tasks={members.toSorted((a, b) => (a.index ?? 0) - (b.index ?? 0))} />
          )
        }
      </Loaded>
    </Card>
  );
}
