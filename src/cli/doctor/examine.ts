import type { StatusView, VersionView } from "../../contract/routes/operations.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { TaskTypeView } from "../../core/task-type/type-view.ts";
import { countText } from "../present/count.ts";
import { clockFindings, peerFindings, recordFindings } from "./examine-others.ts";
import type { Finding } from "./finding.ts";

/** What a node answers about itself. */
export interface Answers {
  readonly url: string;
  readonly version: VersionView;
  readonly status: StatusView;
  readonly nodes: readonly NodeView[];
  readonly types: readonly TaskTypeView[];
  /** Unix milliseconds. */
  readonly now: number;
}

/** With less room than this a node soon can't store anything; with less than that it is a note. */
const diskBytesMin = 256 * 1024 ** 2;
const diskShareMin = 0.1;
/** Connections and files of tasks together need some hundreds, and many readers more. */
const filesMin = 1_024;
/** The oldest that Blanket runs on. */
const nodeVersionMin = 24;

/** Everything that is looked at, in order; what is bad says what to do. */
export function examine(answers: Answers): readonly Finding[] {
  const { nodes, status } = answers;
  // A dead machine may have had the same name.
  const own = nodes.find(({ name, state, rttMs }) => {
    return name === status.node && state === "alive" && rttMs === null;
  });
  const others = nodes.filter((node) => node !== own);
  return [
    ...nodeFindings(answers),
    keeperFinding(answers.status),
    diskFinding(answers.status),
    filesFinding(answers.status),
    portsFinding(answers),
    ...clockFindings(others),
    ...typeFindings(answers, own),
    ...recordFindings(others, answers.now),
    ...peerFindings(others, answers.now),
  ];
}

function nodeFindings({ version, status }: Answers): readonly Finding[] {
  const runs = `${status.node} runs ${version.version} on Node ${version.node}, ${version.platform}`;
  const isOld = Number.parseInt(version.node.slice(1), 10) < nodeVersionMin;
  const advice = `; Node ${nodeVersionMin} is the oldest that will do`;
  return [
    { about: "node", state: isOld ? "bad" : "ok", text: isOld ? runs + advice : runs },
    ...status.problems.map((text) => ({ about: "node", state: "bad", text }) as const),
  ];
}

function keeperFinding({ runner }: StatusView): Finding {
  if (runner.spawner === null) {
    return { about: "keeper", state: "ok", text: "it starts with the first task" };
  }
  return runner.spawner === "fork"
    ? {
        about: "keeper",
        state: "note",
        text: "koffi does not load: commands are started by fork, which is slower",
      }
    : { about: "keeper", state: "ok", text: "koffi is loaded: commands start by posix_spawn" };
}

function diskFinding({ disk, archiveBytes }: StatusView): Finding {
  const { freeBytes, totalBytes } = disk;
  const kept = archiveBytes > 0 ? `, kept tasks take ${gibibytes(archiveBytes)}` : "";
  const text = `${gibibytes(freeBytes)} of ${gibibytes(totalBytes)} GiB are free${kept}`;
  if (totalBytes > 0 && freeBytes < diskBytesMin) {
    return { about: "disk", state: "bad", text: `only ${text}; make room, or tasks are refused` };
  }
  const isLow = freeBytes < totalBytes * diskShareMin;
  return { about: "disk", state: isLow ? "note" : "ok", text };
}

function gibibytes(bytes: number): string {
  return (bytes / 1024 ** 3).toFixed(1);
}

function filesFinding({ openFilesMax }: StatusView): Finding {
  if (openFilesMax === 0)
    return { about: "files", state: "note", text: "their limit is not known" };
  const text = `${countText(openFilesMax)} may be open at once`;
  return openFilesMax < filesMin
    ? { about: "files", state: "bad", text: `only ${text}; raise it with ulimit -n` }
    : { about: "files", state: "ok", text };
}

function portsFinding({ url, status: { network } }: Answers): Finding {
  const [first] = network.addresses;
  return first === undefined
    ? { about: "ports", state: "bad", text: `REST at ${url}; no other node can reach this one` }
    : { about: "ports", state: "ok", text: `REST at ${url}, other nodes at ${first}` };
}

function typeFindings({ types, status }: Answers, node: NodeView | undefined): readonly Finding[] {
  const tags = new Set(node?.tags);
  const findings = types.map((type): Finding | undefined => {
    const { name, valid, problems } = type;
    if (!valid) {
      const why = problems[0]?.message ?? "it can't be read";
      const text = `${name} does not load: ${why} (blanket validate ${name})`;
      return { about: "types", state: "bad", text };
    }
    const lacks = lackOf(type, status.node, tags);
    if (lacks === undefined) return undefined;
    return { about: "types", state: "note", text: `${name} can't run here: ${lacks}` };
  });
  const told = findings.filter((finding) => finding !== undefined);
  const able = types.length - told.length;
  return [
    { about: "types", state: "ok", text: `${able} of ${types.length} can run here` },
    ...told,
  ];
}

/** Why a type that loads can't run on a node with these tags. */
function lackOf(
  { tags, nodes }: TaskTypeView,
  node: string,
  own: ReadonlySet<string>,
): string | undefined {
  if (nodes[node] === undefined) return `only ${Object.keys(nodes).join(" and ")} has its file`;
  const missing = (Array.isArray(tags) ? tags.map(String) : []).filter((tag) => !own.has(tag));
  return missing.length === 0 ? undefined : `the node lacks ${missing.join(", ")}`;
}
