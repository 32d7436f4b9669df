// Finds out whose disk the directory of `--here` is on, and who has another copy.
// @see docs/protocol.md#local-directories

import type { Person } from "../../core/access/owner.ts";
import { runsAs } from "../../core/access/person.ts";
import { BlanketError } from "../../core/errors.ts";
import { sameDirectoryFeature } from "../../core/features.ts";
import type { NodeId } from "../../core/ids.ts";
import {
  anyDirectoryId,
  directoryNeed,
  equippedFor,
  isOtherCopy,
  nodesNeeded,
  noHolder,
} from "../../core/placement/local-directory.ts";
import type { LocalDirectory } from "../../core/spec/file-reference.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { type DirectoryLook, lookAtDirectory } from "../execution/person.ts";
import { assertMemberSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";

interface LocalDirectoriesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

export interface LocalDirectories {
  /**
   * Undefined if any directory with that path will do. Without `callerId`, the caller is taken to
   * be on this machine.
   */
  bind(path: string, person: Person, callerId?: string): Promise<LocalDirectory | undefined>;
  /**
   * Refuses a task of `--here` that could run only on nodes without its directory. `work` is the
   * task or its steps, and `nodes` is the setting of a schedule.
   * @throws FIELD_INVALID, FEATURE_UNSUPPORTED
   */
  assertShared(spec: TaskSpec, work: readonly TaskSpec[], nodes?: number | "all"): Promise<void>;
}

/** It lacks the nodes that did not respond. */
type Survey = ReadonlyMap<NodeId, DirectoryLook>;

const answerMsMax = 2_000;
/** A script may submit thousands of tasks from one directory. */
const reuseMs = 5_000;

export function createLocalDirectories(deps: LocalDirectoriesDeps): LocalDirectories {
  let last: { key: string; until: number; survey: Promise<Survey> } | undefined;

  function surveyOf(path: string, account: string | undefined, id?: string): Promise<Survey> {
    const now = deps.ports.clock.monotonic();
    const key = JSON.stringify([path, account, id]);
    if (last?.key !== key || last.until < now)
      last = { key, until: now + reuseMs, survey: survey(deps, path, account) };
    return last.survey;
  }

  return {
    async bind(path, person, callerId) {
      if (callerId === anyDirectoryId) return undefined;
      const id = callerId ?? (await lookAtDirectory(deps.ports, person, path)).localId;
      if (id === undefined) return undefined;
      const looks = await surveyOf(path, runsAs(person), id);
      const [node = noHolder] = [...looks].find(([, { localId }]) => localId === id) ?? [];
      return { path, node, id };
    },
    async assertShared(spec, work, nodes) {
      const { bound, account } = directoryNeed(spec) ?? {};
      if (bound === undefined) return;
      const looks = await surveyOf(bound.path, account, bound.id);
      try {
        for (const each of work) assertEnough(deps, { bound, looks }, each, nodes);
      } catch (error) {
        // The caller may repair the directory, and try again at once.
        last = undefined;
        throw error;
      }
    },
  };
}

async function survey(
  { ports, options, members }: LocalDirectoriesDeps,
  path: string,
  account: string | undefined,
): Promise<Survey> {
  const request = { kind: "directory", path, ...(account && { account }) } as const;
  async function lookOn(node: NodeId): Promise<(readonly [NodeId, DirectoryLook])[]> {
    if (node === options.nodeId) return [[node, await lookAtDirectory(ports, request, path)]];
    const response = await members.rpc.call(node, request, answerMsMax);
    return response?.kind === "directory" ? [[node, response]] : [];
  }
  return new Map((await Promise.all([options.nodeId, ...members.others()].map(lookOn))).flat());
}

function assertEnough(
  deps: LocalDirectoriesDeps,
  { bound, looks }: { readonly bound: LocalDirectory; readonly looks: Survey },
  spec: TaskSpec,
  nodes: number | "all" = 1,
): void {
  const { members } = deps;
  const able = equippedFor(needsOf(spec), members.all());
  const copies = able.filter(({ id }) => isOtherCopy(bound, id, looks.get(id)?.localId));
  const without = able.filter(({ id }) => looks.get(id)?.isAbsent);
  const isOnAll = nodes === "all" || spec.array?.items.kind === "nodes";
  const needed = isOnAll ? able.length : Math.max(nodes, nodesNeeded(spec));
  // With too few nodes for other reasons, the task waits for more.
  if (able.length >= needed && able.length - copies.length - without.length < needed)
    throw tooFewShare(bound.path, copies, without);
  // A node of the baseline release would run such a task in its own copy.
  if (spec.here || needed > 1 || bound.node === noHolder)
    for (const { id } of copies)
      assertMemberSupports(deps, id, { requires: [sameDirectoryFeature] });
}

type Named = readonly { readonly name: string }[];

function tooFewShare(path: string, copies: Named, without: Named): BlanketError {
  const namesOf = (nodes: Named) => nodes.map(({ name }) => name).toSorted();
  const problems = [
    ...(copies.length > 0 ? [`is a different directory on ${namesOf(copies).join(", ")}`] : []),
    ...(without.length > 0
      ? [`is missing or closed to the task on ${namesOf(without).join(", ")}`]
      : []),
  ];
  const message = `the task needs your directory, but ${path} ${problems.join(" and ")}, and it cannot run on the other nodes alone; send your files with \`-f .\` instead, or use each node's own copy with --cwd.`;
  const nodes = namesOf([...copies, ...without]);
  return new BlanketError("FIELD_INVALID", message, { field: "cwd", nodes });
}
