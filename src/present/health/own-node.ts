import type { UnresolvedName } from "../../core/access/local-access.ts";
import { formatDuration } from "../../core/duration.ts";
import { networkDataText, type UnusedUploads } from "../../core/health/disk.ts";
import type { Finding } from "../../core/health/finding.ts";
import type { LogoutRisk } from "../../core/health/logout.ts";
import { limits } from "../../core/limits.ts";
import type { IsolationStatus } from "../../core/membership/isolation.ts";
import type { NodeView, RefusedNode } from "../../core/membership/node-view.ts";
import type { RecordWarnings } from "../../core/peer/record-size.ts";
import { pluginProblem, type PluginStatus } from "../../core/plugin/plugin.ts";
import {
  type AnnouncedEnforcement,
  bySetting,
  enforcementModes,
  noMemoryController,
} from "../../core/resources/enforcement.ts";
import type { TimeoutMaxStatus } from "../../core/spec/timeout-max.ts";
import { counted, countText } from "../count.ts";
import { enforcementText } from "../node-limits.ts";
import { unconfinedText } from "../owners.ts";
import { findingOn } from "./finding.ts";
import { diskFinding, keeperFinding } from "./nodes.ts";

/** The facts that a node reports only about itself. */
export interface OwnFacts {
  /** The address at which the caller reached it. */
  readonly url?: string | undefined;
  readonly version: { readonly version: string; readonly node: string; readonly platform: string };
  readonly status: {
    readonly node: string;
    readonly problems: readonly string[];
    readonly disk: NodeView["disk"];
    readonly networkFileSystem?: string;
    readonly archiveBytes: number;
    readonly longHistory?: number;
    readonly unusedUploads?: UnusedUploads;
    readonly records?: RecordWarnings;
    readonly refusedNodes?: readonly RefusedNode[];
    readonly unconfined?: readonly string[];
    readonly timeoutMax?: TimeoutMaxStatus;
    readonly isolation?: IsolationStatus;
    readonly restore?: "loading" | "paused";
    readonly tasks: { readonly HELD?: number };
    readonly openFilesMax: number;
    readonly logoutRisk?: LogoutRisk;
    readonly unresolvedNames?: readonly UnresolvedName[];
    readonly taskUser?: string;
    readonly network: { readonly addresses: readonly string[] };
    readonly plugins?: readonly PluginStatus[];
    readonly runner: {
      readonly spawner: string | null;
      readonly problem?: string;
      readonly finishing?: number;
      readonly enforcement?: AnnouncedEnforcement;
    };
  };
  readonly config: Readonly<Record<string, unknown>>;
}

type Build = ReturnType<typeof findingOn>;

/** Connections and task files need several hundred descriptors, and more with many log readers. */
const filesMin = 1_024;
/** The node may be of 0.5.0, which needs no later one. */
const nodeVersionMin = 24;

export function ownFindings(facts: OwnFacts, view?: NodeView): readonly Finding[] {
  const { node, disk, archiveBytes, unusedUploads, plugins = [] } = facts.status;
  const finding = findingOn("node", node);
  const rules = [
    processRule,
    keeperRule,
    finishingRule,
    limitRule,
    fileSystemRule,
    filesRule,
    portRule,
    accessRule,
    namesRule,
    logoutRule,
    confinementRule,
    timeoutMaxRule,
    historyRule,
  ];
  return [
    ...rules.flatMap((rule) => rule(facts, finding)),
    diskFinding({ ...view, name: node, disk }, archiveBytes, unusedUploads),
    ...plugins.map((plugin) => pluginFinding(plugin, finding)),
  ];
}

function processRule({ version, status }: OwnFacts, finding: Build): readonly Finding[] {
  const runs = `${status.node} runs ${version.version} on Node ${version.node}, ${version.platform}`;
  const isOld = Number.parseInt(version.node.slice(1), 10) < nodeVersionMin;
  const shownElsewhere = [status.runner.problem, ...(status.plugins ?? []).map(pluginProblem)];
  const advice = `; upgrade to Node ${nodeVersionMin} or newer`;
  return [
    isOld ? finding("bad", "node", runs + advice) : finding("ok", "node", runs),
    ...status.problems
      .filter((text) => !shownElsewhere.includes(text))
      .map((text) => finding("bad", "node", `${status.node} is degraded: ${text}`)),
  ];
}

function keeperRule({ status: { node, runner } }: OwnFacts, finding: Build): Finding {
  if (runner.problem !== undefined) return keeperFinding(node, runner.problem);
  if (runner.spawner === null)
    return finding("ok", "keeper", "not running; it starts with the first task");
  return runner.spawner === "fork"
    ? finding(
        "note",
        "keeper",
        "koffi failed to load, so commands start with fork, which is slower",
      )
    : finding("ok", "keeper", "koffi is loaded, so commands start with posix_spawn");
}

function finishingRule({ status }: OwnFacts, finding: Build): readonly Finding[] {
  const { finishing = 0 } = status.runner;
  if (finishing === 0) return [];
  const keepers = finishing === 1 ? "1 earlier keeper is" : `${finishing} earlier keepers are`;
  const text = `${keepers} finishing running tasks; new tasks get this node's version and limits`;
  return [finding("note", "keeper", text)];
}

/** Only a note, because tasks without limits are not affected. */
function limitRule({ status }: OwnFacts, finding: Build): readonly Finding[] {
  const { enforcement } = status.runner;
  if (enforcement === undefined) return [];
  const text = enforcementText(enforcement);
  if (enforcement.reason === undefined) return [finding("ok", "limits", text)];
  return [finding("note", "limits", `${text}; ${cgroupAdvice(enforcement.reason)}`)];
}

function cgroupAdvice(reason: string): string {
  if (enforcementModes.map(bySetting).includes(reason)) return 'set it to "auto" to use cgroups';
  if (reason === noMemoryController)
    return "boot a kernel with CONFIG_MEMCG and without cgroup_disable=memory; on a Raspberry Pi, add cgroup_enable=memory to cmdline.txt";
  return "to get cgroups, use blanket service install (cgroup v2) or run the node as root (v1)";
}

function fileSystemRule({ status }: OwnFacts, finding: Build): readonly Finding[] {
  const { node, networkFileSystem } = status;
  if (networkFileSystem === undefined) return [];
  return [finding("warning", "disk", networkDataText(node, networkFileSystem))];
}

function filesRule({ status: { node, openFilesMax } }: OwnFacts, finding: Build): Finding {
  if (openFilesMax === 0) return finding("note", "files", "the open file limit is unknown");
  const limit = `open file limit is ${countText(openFilesMax)}`;
  if (openFilesMax >= filesMin) return finding("ok", "files", `the ${limit}`);
  const advice = `raise it to at least ${filesMin} with ulimit -n`;
  return finding("bad", "files", `${node}'s ${limit}; ${advice}`);
}

function portRule({ url, status: { node, network } }: OwnFacts, finding: Build): Finding {
  const rest = url === undefined ? "" : `REST at ${url}, `;
  const [first] = network.addresses;
  return first === undefined
    ? finding("bad", "ports", `${rest}no other node can reach ${node}`)
    : finding("ok", "ports", `${rest}peer traffic at ${first}`);
}

function accessRule({ config }: OwnFacts, finding: Build): readonly Finding[] {
  if (config["localAccess"] !== "all") return [];
  const text = `with local_access = "all", every user and task on the node's machine is an admin, and so is everyone behind a proxy that adds no X-Forwarded-For; they can run commands, and read all tasks and the join token`;
  return [finding("note", "access", text)];
}

function namesRule({ status }: OwnFacts, finding: Build): readonly Finding[] {
  return (status.unresolvedNames ?? []).map(({ setting, name, reason }) => {
    const effect = setting === "task_user" ? "its tasks wait" : "that entry admits nobody";
    const text = `${status.node} has ${name} in ${setting}, but ${reason}; ${effect} until the node finds it, so check the name and the directory of users`;
    return finding("warning", "access", text);
  });
}

/** Only a note for a personal node in a terminal, which may not be meant to outlast the login. */
function logoutRule({ status, config }: OwnFacts, finding: Build): readonly Finding[] {
  const { node, logoutRisk, isolation, taskUser = "USER" } = status;
  const linger = `run \`loginctl enable-linger ${taskUser}\` there`;
  const keepIpc =
    "set RemoveIPC=no in its logind.conf, as `blanket upgrade` and `blanket service install` do";
  const texts: Readonly<Record<LogoutRisk, string>> = {
    "ends-session": `${node} runs in a login, and KillUserProcesses=yes ends it and its tasks at logout; run \`blanket add --self\` there`,
    "ends-services": `${node} and its tasks end when its user logs out; ${linger}`,
    "removes-ipc": `a logout from ${node} deletes the shared memory of that user's tasks; ${isolation ? keepIpc : linger}`,
  };
  // A later release may report other risks.
  const text = logoutRisk && texts[logoutRisk];
  const isUnattended = config["cgroupDelegated"] === true || isolation !== undefined;
  return text ? [finding(isUnattended ? "warning" : "note", "node", text)] : [];
}

function timeoutMaxRule({ status: { timeoutMax } }: OwnFacts): readonly Finding[] {
  if (timeoutMax === undefined) return [];
  const { seconds, differing } = timeoutMax;
  const finding = findingOn("cluster");
  const limit = formatDuration(seconds * 1_000);
  if (differing.length === 0)
    return [finding("ok", "access", `timeout_max is ${limit} for everyone but admins`)];
  const text = `timeout_max is higher or unset on ${differing.join(", ")}, so ${limit} applies only while a node with that value is up; set it alike on every node`;
  return [finding("warning", "access", text)];
}

function confinementRule({ status: { unconfined } }: OwnFacts): readonly Finding[] {
  return unconfined ? [findingOn("cluster")("warning", "access", unconfinedText(unconfined))] : [];
}

function pluginFinding(plugin: PluginStatus, finding: Build): Finding {
  const { name, kind, state, restarts, lastFailure } = plugin;
  const problem = pluginProblem(plugin);
  if (problem !== undefined)
    return finding(state === "failing" ? "bad" : "note", "plugins", problem);
  const text = `the ${kind} plug-in ${name} is ready`;
  if (restarts === 0) return finding("ok", "plugins", text);
  const history = `after ${counted(restarts, "restart")}; the last time, it ${lastFailure}`;
  return finding("note", "plugins", `${text} ${history}`);
}

function historyRule({ status: { longHistory } }: OwnFacts): readonly Finding[] {
  if (longHistory === undefined) return [];
  const [count, limit] = [longHistory, limits.stayingTasksMax].map((n) => n.toLocaleString("en"));
  const text = `${count} ended tasks stay, and each takes memory on every node; above ${limit}, Blanket deletes only old tasks that wrote no files, so remove those that you do not need`;
  return [findingOn("cluster")("warning", "records", text, "blanket rm all --until 90d")];
}
