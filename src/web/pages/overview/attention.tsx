import { messageOf } from "../../api/request.ts";
import { link, withQuery } from "../../api/urls.ts";
import { useToggleParameter } from "../../app/parameters.ts";
import { Icon } from "../../ui/icon.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { Card } from "../../ui/page.tsx";
import { type Problem, problemsOf } from "./problems.ts";
import type { LiveHealth } from "./use-health.ts";

const shownMax = 5;

/** The cluster's problems, or one line if it has none. */
export function Attention({ health }: { readonly health: LiveHealth }) {
  const [showsAll, toggleAll] = useToggleParameter("show", "problems");
  const problems = problemsOf(health.findings ?? []);
  if (problems.length === 0) return <Calm health={health} />;
  const toggle = problems.length > shownMax && (
    <button type="button" class="button quiet overview-small" onClick={toggleAll}>
      {showsAll ? "Show fewer" : `Show all ${problems.length}`}
    </button>
  );
  return (
    <Card title="Needs attention" actions={toggle} isFlush>
      <ul class="overview-list">
        {health.error && (
          <li class="overview-incomplete muted">
            This list may be incomplete. {messageOf(health.error)}
          </li>
        )}
        {(showsAll ? problems : problems.slice(0, shownMax)).map((problem) => (
          <ProblemRow key={problem.key} problem={problem} />
        ))}
      </ul>
    </Card>
  );
}

function ProblemRow({ problem }: { readonly problem: Problem }) {
  const { tone, icon, title, detail, action, path, query = {} } = problem;
  return (
    <li>
      <a
        class="overview-problem"
        {...(path && { href: withQuery(link(...path), query) })}
        data-tone={tone}
      >
        <span class="overview-mark">
          <Icon name={icon} />
        </span>
        <span class="overview-problem-text">
          <strong>{title}</strong>
          {/* The detail of a task has its title, whose backticks are text. */}
          <span class="muted">{path?.[0] === "tasks" ? detail : <NodeText text={detail} />}</span>
        </span>
        {path && (
          <span class="overview-problem-action">
            <span class="wide-only">{action}</span>
            <Icon name="chevron" />
          </span>
        )}
      </a>
    </li>
  );
}

function Calm({ health: { error } }: { readonly health: LiveHealth }) {
  return (
    <div class="card overview-calm" data-tone={error ? "warning" : "success"} role="status">
      <span class="overview-mark">
        <Icon name={error ? "alert" : "check"} />
      </span>
      <span class="overview-problem-text">
        <strong>{error ? "Could not check the cluster" : "All is well"}</strong>
        <span class="muted">
          {error
            ? messageOf(error)
            : "Every health check passes. No task is stuck, and none has failed in the last day, unless it was retried or allowed to fail."}
        </span>
      </span>
    </div>
  );
}
