import { currentState, type GpuOtherView, type GpuView } from "../../../core/gpu/view.ts";
import { shortIdDigits } from "../../../core/ids.ts";
import { gpuMemoryText, idleText } from "../../../present/usage.ts";
import { link } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { Badge, type Tone } from "../../ui/badge.tsx";
import { Card } from "../../ui/page.tsx";

const states: Readonly<Record<GpuView["state"] | "unknown", readonly [Tone, string]>> = {
  unknown: ["neutral", "Checking…"],
  free: ["success", "Free"],
  reserved: ["active", "Reserved"],
  outside: ["warning", "Used outside"],
  busy: ["warning", "Busy"],
  broken: ["danger", "Broken"],
};

/** The cards of all nodes, or of one. A cluster without GPUs shows nothing. */
export function Gpus({ only }: { readonly only?: string }) {
  const { data } = useQuery("GET /gpus", {});
  if (data === undefined) return null;
  const isShown = (node: string) => only === undefined || node === only;
  const gpus = data.gpus.filter(({ node }) => isShown(node));
  const problems = [
    ...data.nodes.flatMap(({ name, problem }) =>
      problem && isShown(name) ? `${name}: ${problem}` : [],
    ),
    ...data.missingNodes.filter(isShown).map((name) => `${name} did not report its GPUs.`),
  ];
  return (
    <>
      {problems.map((problem) => (
        <p key={problem} class="notice" data-tone="warning">
          {problem}
        </p>
      ))}
      {gpus.length > 0 && (
        <Card title="GPUs" isFlush>
          <table class="table nodes-gpus" aria-label="GPUs">
            <thead>
              <tr>
                <th>Card</th>
                <th>State</th>
                <th class="number">Load</th>
                <th class="number">Memory</th>
                <th>Used by</th>
              </tr>
            </thead>
            <tbody>
              {gpus.map((gpu) => (
                <GpuRow key={`${gpu.node} ${gpu.id}`} gpu={gpu} />
              ))}
            </tbody>
          </table>
        </Card>
      )}
    </>
  );
}

function GpuRow({ gpu }: { readonly gpu: GpuView }) {
  const { node, id, model, load, idleMs, keptFor, tasks, others } = gpu;
  const [tone, state] = states[currentState(gpu)];
  return (
    <tr>
      <td>
        {node} · {id} <span class="muted">{model}</span>
      </td>
      <td>
        {!(keptFor && gpu.state === "free") && <Badge tone={tone}>{state}</Badge>}{" "}
        {keptFor && (
          <a href={link("tasks", keptFor)}>
            <Badge tone="neutral">Kept for {keptFor.slice(0, shortIdDigits)}</Badge>
          </a>
        )}
        {currentState(gpu) === "busy" && <span class="muted">over gpu_busy_memory</span>}
        {idleMs !== null && <Badge tone="warning">{idleText(idleMs)}</Badge>}
      </td>
      <td class="number">{load === null ? "–" : `${load}%`}</td>
      <td class="number">
        {gpuMemoryText(gpu.memoryBytes ?? undefined, gpu.memoryBytesTotal ?? undefined) || "–"}
      </td>
      <td>
        {tasks.map((task) => (
          <div key={task.id}>
            <a href={link("tasks", task.id, "charts")}>{task.name}</a>{" "}
            <code class="muted">{task.id.slice(0, shortIdDigits)}</code>
            <span class="muted">
              {" "}
              {task.owner}
              {task.preemptible && ", preemptible"}
            </span>
            {task.share === 0 && <span class="muted"> without a reservation</span>}
          </div>
        ))}
        {others.map((other) => (
          <div key={other.pid}>{otherText(other)}</div>
        ))}
      </td>
    </tr>
  );
}

function otherText({ user, program, pid }: GpuOtherView): string {
  const details = [user, pid && `pid ${pid}`].filter(Boolean).join(", ");
  return (program ?? "an unknown program") + (details && ` (${details})`);
}
