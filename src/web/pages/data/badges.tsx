import { type DataProblem, dataProblems, type DataSetView } from "../../../core/data/view.ts";
import { Badge, type Tone } from "../../ui/badge.tsx";

const problemLabels = { lost: "Lost", unreachable: "Unreachable", "one-copy": "One copy" } as const;

export function toneOfProblem({ cause }: DataProblem): Tone {
  return cause === "one-copy" ? "warning" : "danger";
}

/** Shows the worst of the problems. */
export function ProblemBadge({ problems }: { readonly problems: readonly DataProblem[] }) {
  const [worst] = dataProblems.flatMap((cause) => problems.filter((each) => each.cause === cause));
  if (worst === undefined) return null;
  return (
    <Badge tone={toneOfProblem(worst)} icon="alert">
      {problemLabels[worst.cause]}
    </Badge>
  );
}

export function DataBadges({ set }: { readonly set: DataSetView }) {
  return (
    <>
      <ProblemBadge problems={set.problems} />
      {set.shared && <span class="tag">Shared</span>}
    </>
  );
}
