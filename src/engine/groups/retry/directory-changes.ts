// Finds the successful members of a step whose files in their `cwd` have changed since they ran.

import { runsAs } from "../../../core/access/person.ts";
import { sameDirectoryFeature } from "../../../core/features.ts";
import { type Observed, staleFiles } from "../../../core/group/named-files.ts";
import type { SourcesQuery } from "../../../core/group/source-files.ts";
import type { InputChange } from "../../../core/group/view.ts";
import type { NodeId } from "../../../core/ids.ts";
import { mapConcurrent } from "../../../core/map-concurrent.ts";
import type { NodeRequest, RpcResponse } from "../../../core/peer/rpc.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { isGroup } from "../../../core/spec/kinds.ts";
import { decodeCodes, itemCodes } from "../../../core/spec/pack.ts";
import type { TaskSpec } from "../../../core/spec/spec.ts";
import { outcomeCause } from "../../../core/task/cause-of.ts";
import { finalOutcome } from "../../../core/task/late-outcome.ts";
import { memberHas } from "../../membership/feature-gate.ts";
import type { Row } from "../../replica/rows/row.ts";
import { lagging } from "../availability.ts";
import type { InputsDeps } from "../inputs.ts";
import { indexOf, type StepOf, successesOf } from "../member-rows.ts";
import { allPacks, type PackRow } from "../packs/rows.ts";
import { type Above, aboveMembers, localSourceChanges, sourcesQuery } from "./source-changes.ts";

/** With `isGuess`, nothing shows that the step reads the file. */
export type FileChange = InputChange & { readonly isGuess?: true };

export interface FileChanges {
  /** They make the whole step run again. */
  readonly shared: readonly FileChange[];
  readonly members: readonly (readonly [index: number, changes: readonly FileChange[]])[];
}

/** It serves one retry, and asks each node once for each list of files. */
type FindDirectoryChanges = (of: StepOf) => Promise<FileChanges>;

const answerMsMax = 10_000;
const concurrentMax = 16;

export function createDirectoryChanges(deps: InputsDeps): FindDirectoryChanges {
  const { replica } = deps;
  const reader = createDirectoryReader(deps);

  async function ofStep(of: StepOf, outer?: Above): Promise<FileChanges> {
    const { spec, pack, items } = of.step;
    if (spec.cwd === undefined && spec.workflow === undefined) return { shared: [], members: [] };
    const above = await aboveMembers(replica, of, outer);
    const tally = of.group.decided.spec.progress?.tallies[of.number];
    const packs = pack && tally?.succeeded ? allPacks(replica, of, "ended") : [];
    const rows = pack
      ? packs.filter(hasSuccess).map(({ row }) => row)
      : successesOf(replica, of).rows;
    const members: (readonly [number, readonly FileChange[]])[] = [];
    await mapConcurrent(rows, concurrentMax, async (row) => {
      const changes = await ofMember(row, above);
      if (changes.length > 0) members.push([indexOf(of, row), changes]);
    });
    // A nested run decides for itself which of its steps to repeat.
    const isWhole = pack !== undefined || (items === undefined && spec.workflow === undefined);
    return isWhole
      ? { shared: members.flatMap(([, changes]) => changes), members: [] }
      : { shared: [], members };
  }

  async function ofMember({ id, node }: Row, above: Above): Promise<readonly FileChange[]> {
    const record = await replica.fetch(id);
    if (record === undefined) throw lagging(`the member ${id}`);
    const { spec } = record.decided;
    if (isGroup(spec)) return ofGroup(record, above);
    const outcome = finalOutcome(record);
    // With `creates`, a step can succeed without running.
    if (spec.cwd === undefined || (outcome && outcomeCause(outcome) === "already-exists"))
      return [];
    const changes = node && (await ofTask(record, node, spec.cwd, above));
    return changes ?? [{ kind: "unknown", name: spec.cwd }];
  }

  async function ofTask(
    record: TaskRecord,
    node: NodeId,
    cwd: string,
    above: Above,
  ): Promise<readonly FileChange[] | undefined> {
    const last = observedIn(record);
    const now = last && (await reader.stamps(node, cwd, last));
    if (!last || !now) return undefined;
    const earlier = record.retryOf && (await replica.fetch(record.retryOf));
    const stale = staleFiles(last, now, earlier && observedIn(earlier));
    if (stale.length > 0 || above.hasUses || last.used.length > 0)
      return stale.map((name) => ({ kind: "file", name }));

    const query = sourcesQuery(deps, above, cwd, record);
    const startedAt = record.started[last.attempt]?.at ?? record.createdAt;
    return (await reader.sources(node, record.decided.spec, query))
      ?.filter(({ changedAt }) => changedAt > startedAt)
      .map(({ path }) => ({ kind: "file", name: path, isGuess: true }));
  }

  async function ofGroup(group: TaskRecord, above: Above): Promise<readonly FileChange[]> {
    const changes: FileChange[] = [];
    for (const [number, step] of (await deps.plans.of(group.decided.spec)).entries()) {
      const { shared, members } = await ofStep({ group, number, step }, above);
      changes.push(...shared, ...members.flatMap(([, own]) => own));
    }
    return changes;
  }

  return ofStep;
}

function hasSuccess({ items }: PackRow): boolean {
  return decodeCodes(items).includes(itemCodes.succeeded);
}

function observedIn(record: TaskRecord): Observed | undefined {
  const { namedFiles, decided } = record;
  if (namedFiles?.attempt !== decided.value.n) return undefined;
  return { ...namedFiles, ends: finalOutcome(record)?.changedFiles ?? {} };
}

/** Each result is undefined if the files cannot be read now. */
function createDirectoryReader({ ports, options, members }: InputsDeps) {
  const answers = new Map<string, Promise<RpcResponse | undefined>>();
  const silent = new Set<NodeId>();

  async function read(node: NodeId, directory: string, request: NodeRequest, readHere: ReadHere) {
    if (node === options.nodeId) return readHere();
    const canAnswer = memberHas(members, node, sameDirectoryFeature);
    if (canAnswer && members.isAlive(node) && !silent.has(node)) {
      const response = await members.rpc.call(node, request, answerMsMax);
      if (response?.kind === request.kind) return response;
      silent.add(node);
    }
    // On shared storage, this node sees the same files.
    const isOwnDisk = (await ports.files.localDirectoryId(directory)) !== undefined;
    return isOwnDisk ? undefined : readHere();
  }

  function readOnce(node: NodeId, directory: string, request: NodeRequest, readHere: ReadHere) {
    const key = JSON.stringify([node, request]);
    const answer = answers.get(key) ?? read(node, directory, request, readHere);
    answers.set(key, answer);
    return answer;
  }

  return {
    async stamps(node: NodeId, directory: string, { stamps: noted, used: trees }: Observed) {
      const paths = Object.keys(noted);
      if (paths.length === 0) return noted;
      const request = { kind: "stamps", directory, paths, trees } as const;
      const answer = await readOnce(node, directory, request, async () => {
        const stamps = await ports.files.stampFiles(directory, paths, trees);
        return stamps && { kind: "stamps", stamps };
      });
      return answer?.kind === "stamps" ? answer.stamps : undefined;
    },
    async sources(node: NodeId, spec: TaskSpec, query: SourcesQuery) {
      const account = runsAs(spec);
      const request = { kind: "sources", query, ...(account && { account }) } as const;
      const answer = await readOnce(node, query.directory, request, async () => {
        const changed = await localSourceChanges(ports, spec, query);
        return changed && { kind: "sources", changed };
      });
      return answer?.kind === "sources" ? answer.changed : undefined;
    },
  };
}

type ReadHere = () => Promise<RpcResponse | undefined>;
