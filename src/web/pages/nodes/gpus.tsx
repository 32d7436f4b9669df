import { currentState, type GpuOtherView, type GpuView } from "../../../core/gpu/view.ts";
import { shortIdDigits } from "../../../core/ids.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import { counted } from "../../../present/count.ts";
import { taskName } from "../../../present/task-name.ts";
import { gpuMemoryText, idleText } from "../../../present/usage.ts";
import { link } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { Badge, type Tone } from "../../ui/badge.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { Card } from "../../ui/page.tsx";
import { gpuCountOf, sharedText, silentGpuNodes } from "./gpu-rows.ts";
import { isPresent } from "./health.tsx";

const states: Readonly<Record<GpuView["state"] | "unknown", readonly [Tone, string]>> = {
  unknown: ["neutral", "Checking…"],
  free: ["success", "Free"],
  reserved: ["active", "Reserved"],
  outside: ["warning", "Used outside"],
  busy: ["warning", "Busy"],
  broken: ["danger", "Broken"],
};

/** The cards of these nodes. Without GPUs, it shows nothing. */
export function Gpus({ nodes }: { readonly nodes: readonly NodeView[] }) {
  const { data } = useQuery("GET /gpus", {});
  if (data === undefined) return null;
  const isShown = (node: string) => nodes.some(({ name }) => name === node);
  const gpus = data.gpus.filter(({ node }) => isShown(node));
  const silent = silentGpuNodes(nodes, data);
  const problems = data.nodes.flatMap(({ name, problem }) =>
    problem && isShown(name) ? `${name}: ${problem}` : [],
  );
  return (
    <>
      {problems.map((problem) => (
        <p key={problem} class="notice" data-tone="warning">
          <NodeText text={problem} />
        </p>
      ))}
      {gpus.length + silent.length > 0 && (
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
              {silent.map((node) => (
                <SilentRow key={node.id} node={node} />
              ))}
            </tbody>
          </table>
        </Card>
      )}
    </>
  );
}

/** Only a node knows its cards, but the others remember how many it has. */
function SilentRow({ node }: { readonly node: NodeView }) {
  const count = gpuCountOf(node);
  return (
    <tr>
      <td>
        {node.name} <span class="muted">{count > 0 && counted(count, "card")}</span>
      </td>
      <td>
        <Badge tone="neutral">{isPresent(node) ? "Unknown" : "Offline"}</Badge>
      </td>
      <td colSpan={3} class="muted">
        {isPresent(node)
          ? `${node.name} did not report its GPUs.`
          : `Unavailable until ${node.name} returns.`}
      </td>
    </tr>
  );
}

function KeptFor({ id }: { readonly id: string }) {
  const { data: task } = useQuery("GET /task/:id", { id }, { everyMs: Infinity });
  const name = task ? taskName(task) : id.slice(0, shortIdDigits);
  return (
    <div>
      Kept for <a href={link("tasks", id)}>{name}</a>
    </div>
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
        {!(keptFor && gpu.state === "free") && (
          <Badge tone={tone}>{sharedText(gpu) ?? state}</Badge>
        )}{" "}
        {keptFor && <Badge tone="neutral">Kept</Badge>}
        {currentState(gpu) === "busy" && <span class="muted">memory in use outside Blanket</span>}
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
              {task.share > 0 && task.share < 1 && `, ${task.share} GPU`}
              {task.preemptible && ", preemptible"}
            </span>
            {task.share === 0 && <span class="muted"> without a reservation</span>}
          </div>
        ))}
        {keptFor && <KeptFor key={keptFor} id={keptFor} />}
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
