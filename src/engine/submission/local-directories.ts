// Finds out whose disk the directory of `run --here` is on, and who has another copy.

import { runsAs } from "../../core/access/person.ts";
import type { NodeId } from "../../core/ids.ts";
import { directoryNeed, hasSameInode, isOtherCopy } from "../../core/placement/local-directory.ts";
import type { LocalDirectory } from "../../core/spec/file-reference.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { QueuedSubmission } from "../../core/spec/submission.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { lookAtDirectory } from "../execution/person.ts";
import type { Members } from "../membership/members.ts";

interface LocalDirectoriesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

export interface Survey {
  /** The caller's directory, if it is on a node's own disk. */
  readonly own: LocalDirectory | undefined;
  /** The names of the nodes that have a different directory with that path on their own disks. */
  readonly others: readonly string[];
}

/** Without `callerId`, the caller is taken to be on this machine. */
export type SurveyDirectory = (
  submission: QueuedSubmission,
  callerId: string | undefined,
) => Promise<Survey>;

const answerMsMax = 2_000;
/** A script may submit thousands of tasks from one directory. */
const reuseMs = 5_000;

export function createDirectorySurvey(deps: LocalDirectoriesDeps): SurveyDirectory {
  let last: { key: string; until: number; survey: Promise<Survey> } | undefined;
  return ({ cwd = "", person = {} }, callerId) => {
    const [account, now] = [runsAs(person), deps.ports.clock.monotonic()];
    const key = JSON.stringify([cwd, account, callerId]);
    if (last?.key !== key || last.until < now)
      last = { key, until: now + reuseMs, survey: survey(deps, cwd, account, callerId) };
    return last.survey;
  };
}

async function survey(
  { ports, options, members }: LocalDirectoriesDeps,
  path: string,
  account: string | undefined,
  callerId: string | undefined,
): Promise<Survey> {
  const request = { kind: "directory", path, ...(account && { account }) } as const;
  async function idOn(node: NodeId): Promise<string | undefined> {
    if (node === options.nodeId) return (await lookAtDirectory(ports, request, path))?.localId;
    const response = await members.rpc.call(node, request, answerMsMax);
    return response?.kind === "directory" ? response.localId : undefined;
  }
  const nodes = [options.nodeId, ...members.others()];
  const ids = await Promise.all(nodes.map(idOn));
  const found = nodes.flatMap((node, index) => {
    const id = ids[index];
    return id === undefined ? [] : { path, node, id };
  });
  const own = found.find(({ id }) => id === (callerId ?? ids[0]));
  const differs = ({ node, id }: LocalDirectory): boolean =>
    own ? isOtherCopy(own, node, id) : callerId !== undefined && !hasSameInode(callerId, id);
  return { own, others: found.filter(differs).map(({ node }) => members.nameOf(node)) };
}

export function directoryWarnings(
  deps: LocalDirectoriesDeps,
  spec: TaskSpec,
  { others }: Survey,
): readonly string[] {
  const eligible = eligibleNames(deps, spec);
  const copies = others.filter((name) => eligible.includes(name));
  if (copies.length === 0) return [];
  const differs = `${spec.cwd} is a different directory on ${copies.toSorted().join(", ")}`;
  return [
    directoryNeed(spec, deps.members.find)?.bound === undefined
      ? `${differs}; if the task runs there, it uses those files, not yours`
      : `${differs}, so the task will not run there; to use every node, send your files with \`-f .\` instead of --here`,
  ];
}

function eligibleNames({ members }: LocalDirectoriesDeps, spec: TaskSpec): readonly string[] {
  return members.eligible(needsOf(spec), "syncing").map(members.nameOf);
}
