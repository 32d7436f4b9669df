import { isFinal } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { useParameter } from "../../app/parameters.ts";
import { Card } from "../../ui/page.tsx";
import { Empty } from "../../ui/states.tsx";
import { outcomeOf } from "./timeline.ts";

/** The index that the URL names, if the page shows one item of a pack. */
export function useItem(): number | undefined {
  const [named] = useParameter("item");
  return named ? Number(named) : undefined;
}

/** The attempt that the URL names, or else the latest. */
export function useAttempt(task: TaskView): number {
  const named = Number(useParameter("attempt")[0]);
  return Number.isInteger(named) && named >= 1 && named <= task.attempt ? named : task.attempt;
}

export function AttemptChoice({ task }: { readonly task: TaskView }) {
  const [, setAttempt] = useParameter("attempt");
  const current = useAttempt(task);
  const isItem = useItem() !== undefined;
  if (task.attempt < 2) return null;
  const outcomes = new Map(task.attempts.map((each) => [each.attempt, outcomeOf(each, task).text]));
  // An item lists only its last attempt, but has the logs of all.
  const kept = isItem ? Array.from({ length: task.attempt }, (_, at) => at + 1) : outcomes.keys();
  const numbers = [...new Set([task.attempt, current, ...kept])];
  return (
    <select
      class="task-attempt"
      aria-label="Attempt"
      value={current}
      onChange={({ currentTarget: { value } }) =>
        setAttempt(Number(value) === task.attempt ? undefined : value)
      }
    >
      {numbers
        .toSorted((a, b) => b - a)
        .map((number) => (
          <option key={number} value={number}>
            Attempt {number}
            {outcomes.has(number) && `: ${outcomes.get(number)}`}
          </option>
        ))}
    </select>
  );
}

export function NotStarted(props: { readonly task: TaskView; readonly subject: "log" | "files" }) {
  const { task, subject } = props;
  const isOver = isFinal(task.state);
  return (
    <Card>
      <Empty
        icon={subject === "log" ? "list" : "folder"}
        title={isOver ? `No ${subject}` : `No ${subject} yet`}
      >
        <p>
          {isOver
            ? "The task ended without starting."
            : `The ${subject} will appear here once the task starts.`}
        </p>
      </Empty>
    </Card>
  );
}
