import { useState } from "preact/hooks";

import type { NodeView } from "../../../core/membership/node-view.ts";
import type { RemovalPreview } from "../../../core/membership/removal.ts";
import { stopLossText } from "../../../present/commands.ts";
import { counted } from "../../../present/count.ts";
import { dataLossText } from "../../../present/recovery.ts";
import { scheduleLossTexts } from "../../../present/schedule.ts";
import { api } from "../../api/request.ts";
import { onTasks, useQuery } from "../../api/use-query.ts";
import { can } from "../../app/caller.ts";
import { Action } from "../../ui/action.tsx";
import { Command } from "../../ui/copy.tsx";
import { FormDialog } from "../../ui/form-dialog.tsx";
import { Icon } from "../../ui/icon.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { isPresent, type NodeProps } from "./health.tsx";
import { RemoveLostNodes } from "./recover.tsx";

/** The states of a task that occupies its node. */
const occupying = "CLAIMED,RUNNING,HELD";

function Wake({ node: { id, name, wakeOnLan } }: { readonly node: NodeView }) {
  async function wake(): Promise<string> {
    await api("PUT /node/:id/wake", { id });
    return `Waking ${name}.`;
  }
  return wakeOnLan?.state === "waking" ? null : <Action label="Wake" scope="submit" run={wake} />;
}

export function NodeActions({ node }: { readonly node: NodeView }) {
  // An open dialog keeps its meaning if someone else cordons the node.
  const [asked, setAsked] = useState<"Drain" | "Evacuate">();
  const { id, name, cordoned, draining, leaving } = node;
  if (!isPresent(node) && node.wakeOnLan) return <Wake node={node} />;
  if (!can("admin")) return null;
  if (!isPresent(node)) return node.state === "dead" && !node.sleeps ? <RemoveLostNodes /> : null;
  // For a draining node, only the evacuation is left to offer.
  const verb = draining ? "Evacuate" : "Drain";

  async function toggle(): Promise<string> {
    await api(`PUT /node/:id/${cordoned ? "uncordon" : "cordon"}`, { id });
    return `${name} takes ${cordoned ? "tasks again" : "no new tasks"}.`;
  }

  async function clearFences(): Promise<string> {
    await api("PUT /node/:id/uncordon", { id });
    return `${name} takes tasks of all its types again.`;
  }

  async function drain(fields: FormData): Promise<string> {
    const isEvacuation = asked === "Evacuate" || fields.has("evacuate");
    if (!isEvacuation) await api("PUT /node/:id/drain", { id });
    else await api("POST /cluster/evacuation", { nodes: id });
    return `Started to ${isEvacuation ? "evacuate" : "drain"} ${name}.`;
  }

  return (
    <div class="row">
      {node.fences && !cordoned && <Action label="Clear fences" scope="admin" run={clearFences} />}
      <Action label={cordoned ? "Uncordon" : "Cordon"} scope="admin" run={toggle} />
      {!leaving && (
        <button type="button" class="button" onClick={() => setAsked(verb)}>
          {verb}
        </button>
      )}
      {asked && (
        <FormDialog
          title={`${asked} ${name}?`}
          verb={asked}
          run={drain}
          onClose={() => setAsked(undefined)}
        >
          {asked === "Evacuate" ? (
            <p class="muted">
              For a node that will not return: its data, including logs and results, moves to other
              nodes. This page shows when you can remove it.
            </p>
          ) : (
            <>
              <p class="muted">
                It takes no new tasks, and its running tasks continue until they end. Preemptible
                tasks are stopped, and wait until a node can run them. The runs of @always schedules
                are stopped. This page shows when you can stop it.
              </p>
              <label class="check">
                <input type="checkbox" name="evacuate" />
                It will not return: also move its data to other nodes
              </label>
            </>
          )}
        </FormDialog>
      )}
    </div>
  );
}

/** A node that is only cordoned empties too, so it also shows how far it is. */
export function DrainProgress(props: NodeProps) {
  const { node } = props;
  if (!isPresent(node)) return null;
  if (node.leaving) return <Evacuation node={node} />;
  return node.cordoned ? <Drain {...props} /> : null;
}

function Progress(props: { readonly isDone: boolean; readonly text: string }) {
  return (
    <p class="notice nodes-progress" data-tone={props.isDone ? "success" : "active"} role="status">
      <Icon name={props.isDone ? "check" : "spinner"} />
      {props.text}
    </p>
  );
}

function Drain({ node, workers }: NodeProps) {
  const filter = { node: node.name, states: occupying, members: true };
  const known = useQuery("GET /task/?count=true", filter, { on: onTasks });
  // The serving node may not know the newest task yet, and an unreachable node lists no workers.
  const busy = workers?.filter((worker) => worker.node === node.name && worker.task !== null);
  const running = known.data === undefined || !busy ? undefined : Math.max(known.data, busy.length);
  const { data: held } = useQuery(
    "GET /cluster/removal",
    running === 0 ? { nodes: node.id } : undefined,
    // Counting reads every ended task.
    { everyMs: 30_000 },
  );
  const loss = useStopLoss(node, running === 0);
  if (running === undefined) return null;
  if (running > 0) {
    const state = node.draining ? "Draining" : "Cordoned";
    return (
      <Progress isDone={false} text={`${state}: ${counted(running, "task")} still running.`} />
    );
  }
  if (loss === undefined) return null;
  const state = loss === "" ? "Cordoned and idle: it can be stopped." : `Cordoned, but ${loss}.`;
  return <Progress isDone={loss === ""} text={state + (held ? holdingsText(held) : "")} />;
}

/** What stopping the node would end: empty if nothing, and undefined until that is known. */
function useStopLoss({ id, name }: NodeView, isIdle: boolean): string | undefined {
  const { data, error } = useQuery("GET /node/:id/commands", isIdle ? { id } : undefined);
  const open = error ? { commands: [], missingNodes: [name] } : data;
  return open && (stopLossText(open, Date.now()) ?? "");
}

function holdingsText(preview: RemovalPreview): string {
  const { stranded, blocked, filesLost, dataLost } = preview;
  const needs = [
    stranded + blocked > 0 && `${counted(stranded + blocked, "unfinished task")} will be held`,
    filesLost > 0 && `the logs and results of ${counted(filesLost, "task")} will be unavailable`,
    dataLost && `${dataLossText(dataLost)} will be unavailable`,
    ...scheduleLossTexts(preview),
  ].filter(Boolean);
  return needs.length === 0 ? "" : ` Until it returns, ${needs.join(" and ")}.`;
}

function Evacuation({ node }: { readonly node: NodeView }) {
  const { data, error } = useQuery("GET /node/:id/evacuation", { id: node.id }, { everyMs: 1_000 });
  const loss = useStopLoss(node, data?.isSafe === true);
  const problem = error?.message ?? data?.problem;
  if (problem !== undefined) {
    return (
      <p class="notice" data-tone="warning" role="status">
        The evacuation is waiting: <NodeText text={problem} />
      </p>
    );
  }
  if (data === undefined) return null;
  if (data.isSafe) {
    return (
      <>
        <Progress isDone text="Evacuated: stop it, and then remove it with this command." />
        {loss && (
          <p class="notice" data-tone="warning">
            It is idle, but {loss}.
          </p>
        )}
        <Command text={`blanket rm node ${node.name}`} />
      </>
    );
  }
  const left = [
    data.running > 0 && `${counted(data.running, "task")} running`,
    data.votes > 0 && `${counted(data.votes, "record")} to move`,
    data.files > 0 && `the files of ${counted(data.files, "task")} to copy`,
    data.data && `${counted(data.data, "data set version")} to copy`,
  ].filter(Boolean);
  return <Progress isDone={false} text={`Evacuating: ${left.join(", ") || "syncing"}.`} />;
}
