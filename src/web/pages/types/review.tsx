import type { AppliedType } from "../../../core/named/applied-type.ts";
import type { TypeProblem } from "../../../core/task-type/task-type.ts";
import { counted } from "../../../present/count.ts";
import { messageOf } from "../../api/request.ts";
import type { Check } from "../../api/use-check.ts";
import { Badge, type Tone } from "../../ui/badge.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { Card } from "../../ui/page.tsx";

interface ReviewProps {
  readonly check: Check<AppliedType>;
  readonly problems: readonly TypeProblem[];
  readonly onProblem: (problem: TypeProblem) => void;
}

/** The problems of a draft, or else what applying it would change. */
export function Review({ check, problems, onProblem }: ReviewProps) {
  return (
    <Card
      title={problems.length > 0 ? "Problems" : "Changes"}
      actions={
        <span role="status">
          <Verdict isCurrent={check.isCurrent} count={problems.length} plan={check.data} />
        </span>
      }
    >
      {problems.length === 0 && check.data && <Changes plan={check.data} />}
      {problems.map((problem, index) => (
        <div key={index} class="types-problem">
          {problem.line !== undefined && (
            <button
              type="button"
              class="button"
              title="Go to this line"
              onClick={() => onProblem(problem)}
            >
              {problem.line}:{problem.column ?? 1}
            </button>
          )}
          <span>
            <NodeText text={problem.message} />
          </span>
        </div>
      ))}
    </Card>
  );
}

interface VerdictProps {
  readonly isCurrent: boolean;
  readonly count: number;
  readonly plan: AppliedType | undefined;
}

function warningsOf({ warnings, fileWarnings = [] }: AppliedType): readonly string[] {
  return [...fileWarnings, ...warnings];
}

function Verdict({ isCurrent, count, plan }: VerdictProps) {
  const warnings = plan === undefined ? 0 : warningsOf(plan).length;
  if (!isCurrent)
    return (
      <Badge tone="neutral" icon="spinner">
        Checking
      </Badge>
    );
  if (count === 0 && warnings > 0)
    return (
      <Badge tone="warning" icon="alert">
        {counted(warnings, "warning")}
      </Badge>
    );
  if (count === 0)
    return (
      <Badge tone="success" icon="check">
        Valid
      </Badge>
    );
  return (
    <Badge tone="danger" icon="alert">
      {counted(count, "problem")}
    </Badge>
  );
}

const tones: Readonly<Record<string, Tone>> = { "+": "success", "-": "danger", "~": "active" };
const signs = { created: "+", changed: "~", removed: "-" } as const;

function Changes({ plan }: { readonly plan: AppliedType }) {
  const { result, diff, schedules } = plan;
  const lines = [
    ...diff,
    ...schedules.flatMap((each) =>
      each.result === "unchanged"
        ? []
        : `${signs[each.result]} schedule ${each.name} is ${each.result}`,
    ),
  ];
  return (
    <div class="stack">
      {warningsOf(plan).map((warning) => (
        <p key={warning} class="notice" data-tone="warning">
          <NodeText text={messageOf(warning)} />
        </p>
      ))}
      {lines.length === 0 ? (
        <p class="muted">
          {result === "unchanged"
            ? "The cluster has this text already."
            : "Only comments or formatting change."}
        </p>
      ) : (
        <div class="types-diff" role="group" aria-label="Differences" tabIndex={0}>
          {lines.map((line, index) => (
            <code key={index} data-tone={tones[line.charAt(0)] ?? "neutral"}>
              {line}
            </code>
          ))}
        </div>
      )}
    </div>
  );
}
