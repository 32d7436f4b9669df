// Finds the successful members of a step whose files in their `cwd` have changed since they ran.

import { type Observed, staleFiles } from "../../../core/group/named-files.ts";
import type { InputChange } from "../../../core/group/view.ts";
import type { NodeId } from "../../../core/ids.ts";
import { mapConcurrent } from "../../../core/map-concurrent.ts";
import type { Stamps, TaskRecord } from "../../../core/record/record.ts";
import { isGroup } from "../../../core/spec/kinds.ts";
import { decodeCodes, itemCodes } from "../../../core/spec/pack.ts";
import { outcomeCause } from "../../../core/task/cause-of.ts";
import { finalOutcome } from "../../../core/task/late-outcome.ts";
import type { Row } from "../../replica/rows/row.ts";
import { lagging } from "../availability.ts";
import type { InputsDeps } from "../inputs.ts";
import { indexOf, type StepOf, successesOf } from "../member-rows.ts";
import { allPacks, type PackRow } from "../packs/rows.ts";

export interface FileChanges {
  /** They make the whole step run again. */
  readonly shared: readonly InputChange[];
  readonly members: readonly (readonly [index: number, changes: readonly InputChange[]])[];
}

/** It serves one retry, and asks each node once for each list of files. */
type FindDirectoryChanges = (of: StepOf) => Promise<FileChanges>;

const answerMsMax = 10_000;
const concurrentMax = 16;

export function createDirectoryChanges(deps: InputsDeps): FindDirectoryChanges {
  const { replica } = deps;
  const stampsOn = createStampReader(deps);

  async function ofStep(of: StepOf): Promise<FileChanges> {
    const { spec, pack, items } = of.step;
    if (spec.cwd === undefined && spec.workflow === undefined) return { shared: [], members: [] };
    const tally = of.group.decided.spec.progress?.tallies[of.number];
    const packs = pack && tally?.succeeded ? allPacks(replica, of, "ended") : [];
    const rows = pack
      ? packs.filter(hasSuccess).map(({ row }) => row)
      : successesOf(replica, of).rows;
    const members: (readonly [number, readonly InputChange[]])[] = [];
    await mapConcurrent(rows, concurrentMax, async (row) => {
      const changes = await ofMember(row);
      if (changes.length > 0) members.push([indexOf(of, row), changes]);
    });
    // A nested run decides for itself which of its steps to repeat.
    const isWhole = pack !== undefined || (items === undefined && spec.workflow === undefined);
    return isWhole
      ? { shared: members.flatMap(([, changes]) => changes), members: [] }
      : { shared: [], members };
  }

  async function ofMember({ id, node }: Row): Promise<readonly InputChange[]> {
    const record = await replica.fetch(id);
    if (record === undefined) throw lagging(`the member ${id}`);
    const { spec } = record.decided;
    if (isGroup(spec)) return ofGroup(record);
    const outcome = finalOutcome(record);
    // With `creates`, a step can succeed without running.
    if (spec.cwd === undefined || (outcome && outcomeCause(outcome) === "already-exists"))
      return [];
    const last = observedIn(record);
    const now = last && node && (await stampsOn(node, spec.cwd, last));
    if (!last || !now) return [{ kind: "unknown", name: spec.cwd }];
    const earlier = record.retryOf && (await replica.fetch(record.retryOf));
    return staleFiles(last, now, earlier && observedIn(earlier)).map((name) => ({
      kind: "file",
      name,
    }));
  }

  async function ofGroup(group: TaskRecord): Promise<readonly InputChange[]> {
    const changes: InputChange[] = [];
    for (const [number, step] of (await deps.plans.of(group.decided.spec)).entries()) {
      const { shared, members } = await ofStep({ group, number, step });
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

/** The result is undefined if the files cannot be read now. */
function createStampReader({ ports, options, members }: InputsDeps) {
  const answers = new Map<string, Promise<Stamps | undefined>>();
  const silent = new Set<NodeId>();

  async function read(
    node: NodeId,
    directory: string,
    paths: readonly string[],
    trees: readonly string[],
  ) {
    if (node === options.nodeId) return ports.files.stampFiles(directory, paths, trees);
    if (members.isAlive(node) && !silent.has(node)) {
      const request = { kind: "stamps", directory, paths, trees } as const;
      const response = await members.rpc.call(node, request, answerMsMax);
      if (response?.kind === "stamps") return response.stamps;
      silent.add(node);
    }
    // On shared storage, this node sees the same files.
    const isOwnDisk = (await ports.files.localDirectoryId(directory)) !== undefined;
    return isOwnDisk ? undefined : ports.files.stampFiles(directory, paths, trees);
  }

  return async (node: NodeId, directory: string, { stamps, used }: Observed) => {
    const paths = Object.keys(stamps);
    if (paths.length === 0) return stamps;
    const key = JSON.stringify([node, directory, paths, used]);
    const answer = answers.get(key) ?? read(node, directory, paths, used);
    answers.set(key, answer);
    return answer;
  };
}
