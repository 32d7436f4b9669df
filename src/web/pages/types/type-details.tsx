import { useLocation } from "preact-iso";

import { declaredDriver } from "../../../core/driver/choice.ts";
import { readGpuKeys } from "../../../core/resources/gpu-options.ts";
import { resourcesText } from "../../../core/resources/resources.ts";
import { placedProblem } from "../../../core/task-type/task-type.ts";
import type { TaskTypeView } from "../../../core/task-type/type-view.ts";
import { declaredPool, declaredResources, gpuChoiceText } from "../../../present/resource-input.ts";
import { typeDifference, clashTexts } from "../../../present/type-difference.ts";
import { api } from "../../api/request.ts";
import { link, withQuery } from "../../api/urls.ts";
import { onNodes, useQuery } from "../../api/use-query.ts";
import { can, isRestricted } from "../../app/caller.ts";
import { Action, type Plan } from "../../ui/action.tsx";
import { CopyButton } from "../../ui/copy.tsx";
import { dataLinks } from "../../ui/data-links.tsx";
import { Icon } from "../../ui/icon.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { toast } from "../../ui/overlays.tsx";
import { Card, Facts, Page } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { WorkflowGraph } from "../group/graph.tsx";
import { Code } from "./code.tsx";
import { documentOf, stepsOf, textOf, tomlOf, variablesOf } from "./document.ts";
import { Hooks } from "./hooks.tsx";
import { TypeBadge, typesTrail } from "./parts.tsx";

interface TypeProps {
  readonly type: TaskTypeView;
}

export function TypeDetails({ name }: { readonly name: string }) {
  const query = useQuery("GET /task_type/:name", { name }, { on: onNodes });
  const { data } = query;
  return (
    <Page
      title={name}
      trail={typesTrail}
      badge={data && <TypeBadge type={data} />}
      subtitle={textOf(data?.description)}
      actions={data && <Actions type={data} />}
    >
      <Loaded query={query}>{(type) => <Content type={type} />}</Loaded>
    </Page>
  );
}

function Content({ type }: TypeProps) {
  const [document, steps] = [documentOf(type), stepsOf(type)];
  const [documentation, toml] = [textOf(document["documentation"]).trim(), tomlOf(document)];
  return (
    <>
      <Notices type={type} />
      {type.valid && steps.length > 0 && (
        <Card title="Steps" isFlush>
          <WorkflowGraph steps={steps} />
        </Card>
      )}
      <div class="types-split">
        <div class="stack">
          {documentation && (
            <Card title="Documentation">
              <p class="types-lines">{documentation}</p>
            </Card>
          )}
          <Variables type={type} />
          <Hooks type={type} />
          {toml && (
            <Card
              title="TOML"
              isFlush
              actions={
                <>
                  <small class="muted">Without comments and secret values</small>
                  <CopyButton text={toml} label="Copy the TOML" />
                </>
              }
            >
              <Code label="TOML" text={toml.trimEnd()} />
            </Card>
          )}
        </div>
        <About type={type} />
      </div>
    </>
  );
}

function Actions({ type }: TypeProps) {
  const { route } = useLocation();
  const { name, source, overridesCluster, valid } = type;

  async function planRemoval(): Promise<Plan> {
    const plan = await api("DELETE /task_type/:name", { name, dryRun: true });
    const schedules = plan.schedules.map((schedule) => schedule.name).join(", ");
    const text = [
      "Only nodes with their own file of this name can run it afterwards",
      ...(schedules === "" ? [] : [`This also deletes its schedules: ${schedules}`]),
    ].join(". ");
    const title = `Remove ${name} from the cluster?`;
    const details = plan.warnings.map((warning) => (
      <p key={warning} class="notice" data-tone="warning">
        <NodeText text={warning} />
      </p>
    ));
    return { confirm: { title, text: `${text}.`, details, verb: "Remove" }, run: remove };
  }

  async function remove(): Promise<string> {
    await api("DELETE /task_type/:name", { name });
    route(link("types"));
    return `Removed ${name} from the cluster.`;
  }

  return (
    <>
      {valid && can("submit") && (
        <a class="button primary" href={withQuery(link("submit"), { type: name })}>
          <Icon name="play" />
          Run
        </a>
      )}
      <a class="button" href={withQuery(link("tasks"), { types: name })}>
        <Icon name="list" />
        Tasks
      </a>
      <PauseAction type={type} />
      {can("admin") && (
        <a class="button" href={link("types", name, "edit")}>
          <Icon name="edit" />
          Edit
        </a>
      )}
      {(source === "cluster" || overridesCluster) && (
        <Action label="Remove" icon="trash" scope="admin" isIrreversible plan={planRemoval} />
      )}
    </>
  );
}

function PauseAction({ type: { name, paused } }: TypeProps) {
  const verb = paused ? "resume" : "pause";
  async function run(): Promise<string | undefined> {
    const { unconfirmed } = await api(`PUT /task_type/:name/${verb}`, { name });
    const done = `${paused ? "Resumed" : "Paused"} ${name}`;
    if (unconfirmed.length === 0) return `${done}.`;
    toast(`${done}, but not yet on ${unconfirmed.join(", ")}, which did not respond.`, "danger");
    return undefined;
  }
  return paused ? (
    <Action label="Resume" icon="play" scope="admin" run={run} />
  ) : (
    <Action label="Pause" icon="pause" scope="admin" run={run} />
  );
}

function Notices({ type }: TypeProps) {
  const difference = typeDifference(type);
  return (
    <>
      {type.problems.length > 0 && (
        <p class="notice types-lines" data-tone="danger">
          {type.problems.map((problem) => placedProblem(type.configFile, problem)).join("\n")}
        </p>
      )}
      {type.clashes && (
        <p class="notice types-lines" data-tone="danger">
          {clashTexts(type).join("\n")}
        </p>
      )}
      {type.paused && (
        <p class="notice" data-tone="warning">
          No task of this type starts on any node until you resume it. Running tasks continue, and
          new ones wait.
        </p>
      )}
      {type.overridesCluster && (
        <p class="notice" data-tone="warning">
          This page shows the file <code>{type.configFile}</code>, because its node accepts no
          cluster types.
        </p>
      )}
      {difference !== undefined && (
        <p class="notice" data-tone="warning">
          The type {difference}. A task uses the version of the node that runs it.
        </p>
      )}
    </>
  );
}

function Variables({ type }: TypeProps) {
  const variables = variablesOf(type);
  if (variables.length === 0) return null;
  return (
    <Card title="Variables" isFlush>
      <table class="table types-variables">
        <thead>
          <tr>
            <th>Name</th>
            <th class="wide-only">Type</th>
            <th>Default</th>
          </tr>
        </thead>
        <tbody>
          {variables.map(({ name, presence, kind, value, description }, index) => (
            <tr key={index}>
              <td>
                <code>{name}</code>
                <p class="muted">{description}</p>
              </td>
              <td class="muted wide-only">{kind}</td>
              <td>
                {presence === "default" ? (
                  <code class="types-lines">{value || '""'}</code>
                ) : (
                  <span class="tag">{presence === "required" ? "Required" : "Optional"}</span>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </Card>
  );
}

function links(page: string, names: readonly string[]) {
  if (isRestricted() || names.length === 0) return names.join(", ");
  return names.map((name, index) => [
    index > 0 && ", ",
    <a key={name} href={link(page, name)}>
      {name}
    </a>,
  ]);
}

function About({ type }: TypeProps) {
  const all = useQuery("GET /schedule/", isRestricted() ? undefined : {}, { everyMs: 30_000 });
  const schedules = (all.data ?? []).filter(({ task }) => task.type === type.name);
  const {
    timeout,
    tags,
    secrets,
    executor,
    kill_grace: grace,
    checkpoint_paths: saved,
    data,
  } = documentOf(type);
  const isCluster = type.source === "cluster";
  return (
    <Card title="About">
      <Facts
        rows={[
          [
            "Source",
            isCluster ? "Stored in the cluster" : type.configFile && <code>{type.configFile}</code>,
          ],
          [
            "Version",
            type.versionHash && (
              <code title={type.versionHash}>{type.versionHash.slice(0, 12)}</code>
            ),
          ],
          ["Nodes", links("nodes", Object.keys(type.nodes).toSorted())],
          [
            "Schedules",
            links(
              "schedules",
              schedules.map(({ name }) => name),
            ),
          ],
          ["Executor", textOf(executor)],
          ["Timeout", typeof timeout === "number" && timeout > 0 ? `${timeout}s` : textOf(timeout)],
          ["Kill grace", typeof grace === "number" ? `${grace}s` : textOf(grace)],
          ["Checkpoint paths", textOf(saved)],
          ["Data sets", dataLinks(data)],
          ["Runs in", "cwd" in type && textOf(type.cwd)],
          ["Driver", type.valid && declaredDriver(type)],
          ["Resources", resourcesText(declaredResources(type))],
          ["GPU choice", gpuChoiceText(readGpuKeys(type))],
          ["Preemptible", "preemptible" in type && type.preemptible === true && "yes"],
          ["Pool", type.valid && links("pools", [declaredPool(type)].filter(Boolean))],
          ["Tags", textOf(tags)],
          ["Secrets", textOf(secrets)],
        ]}
      />
    </Card>
  );
}
