import { isBatchDriver } from "../../../core/driver/choice.ts";
import { shortIdDigits } from "../../../core/ids.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { commandLines } from "../../../present/commands.ts";
import { useQuery } from "../../api/use-query.ts";
import { canChange, isRestricted } from "../../app/caller.ts";
import { Command } from "../../ui/copy.tsx";
import { Card, Facts } from "../../ui/page.tsx";

/** A task's addresses are no links: its pages are its own, and may not be HTTP at all. */
export function Enter({ task }: { readonly task: TaskView }) {
  const id = task.id.slice(0, shortIdDigits);
  const addresses = Object.entries(task.addresses);
  const isLocal = task.group === null && task.pid > 0 && !isBatchDriver(task.driver ?? undefined);
  const open = useQuery("GET /task/:id/commands", isLocal ? { id: task.id } : undefined);
  const opened = open.data ? commandLines(open.data, Date.now()) : [];
  if (!isLocal || (task.state !== "RUNNING" && task.finishedAt === null)) return null;
  const commands = [
    ...(task.tty && task.state === "RUNNING" ? [`blanket attach ${id}`] : []),
    `blanket shell ${id}`,
    ...addresses.map(([name]) => `blanket forward ${id} ${name}`),
  ].filter(() => canChange(task) && !isRestricted());
  if (commands.length + addresses.length + opened.length === 0) return null;
  return (
    <Card title="Work inside">
      <div class="stack">
        {addresses.length > 0 && (
          <Facts
            rows={addresses.map(([name, at]) => [`Port ${name}`, <code key={name}>{at}</code>])}
          />
        )}
        {opened.length > 0 && (
          <Facts rows={[["Open commands", opened.map((line, at) => <div key={at}>{line}</div>)]]} />
        )}
        {commands.map((text) => (
          <Command key={text} text={text} label={`Copy ${text}`} />
        ))}
      </div>
    </Card>
  );
}
