import { type Delivery, describeUnanswered, type HookView } from "../../../core/hook/hook.ts";
import type { TaskTypeView } from "../../../core/task-type/type-view.ts";
import { link } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { isRestricted } from "../../app/caller.ts";
import { Badge, type Tone } from "../../ui/badge.tsx";
import { Card, Facts } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { RelativeTime } from "../../ui/time.tsx";

const tones: Readonly<Record<Delivery["outcome"], Tone>> = {
  started: "success",
  held: "warning",
  duplicate: "neutral",
  ignored: "neutral",
  failed: "danger",
  rejected: "danger",
};

const deliveriesShownMax = 20;

export function Hooks({ type }: { readonly type: TaskTypeView }) {
  const isShown = !isRestricted() && (type.hook !== undefined || type.overridesCluster);
  const query = useQuery("GET /hook/", isShown ? {} : undefined);
  if (!isShown) return null;
  return (
    <Loaded query={query}>
      {(hooks) =>
        hooks
          .filter((hook) => hook.type === type.name)
          .map((hook) => <HookCard key={hook.name} hook={hook} />)
      }
    </Loaded>
  );
}

function HookCard({ hook }: { readonly hook: HookView }) {
  const { name, verify, secret, problem, deliveries, unanswered } = hook;
  const shown = deliveries.slice(0, deliveriesShownMax);
  return (
    <Card title={`Hook ${name}`}>
      <div class="stack">
        {problem !== null && (
          <p class="notice" data-tone="danger">
            It refuses deliveries: {problem}.
          </p>
        )}
        {unanswered.length > 0 && (
          <p class="notice" data-tone="warning">
            {describeUnanswered(unanswered)}.
          </p>
        )}
        <Facts
          rows={[
            ["Route", `POST /hook/${name}`],
            ["Verify", `${verify}, with the secret ${secret}`],
            ["Deliveries", shown.length === 0 ? "None recently" : `The latest ${shown.length}`],
          ]}
        />
        {shown.map(({ at, node, outcome, task, reason }, index) => (
          <div key={index}>
            <Badge tone={tones[outcome]}>{outcome}</Badge> <RelativeTime at={at} /> on {node}{" "}
            {task !== null && (
              <a class="tag" href={link("tasks", task)}>
                {task.slice(0, 8)}
              </a>
            )}
            <p class="muted types-lines">{reason}</p>
          </div>
        ))}
      </div>
    </Card>
  );
}
