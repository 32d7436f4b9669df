// Finds where a task's outputs will be needed, so that their second copy can go there.
// @see docs/protocol.md#dependencies

import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { type Needs, needsOf } from "../../core/spec/needs.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { CollectDeps } from "../execution/collect-outputs.ts";
import type { InputsDeps } from "./inputs.ts";
import { needsFor } from "./prepare-step.ts";

interface ReadersDeps extends InputsDeps {
  readonly picker: Picker;
}

/** A step or a dependent that will get the outputs as its inputs. */
interface Reader {
  readonly needs: Needs;
  /** Orders its nodes. All tasks that it waits for use the same key, and so pick the same node. */
  readonly key: string;
  /** The node that the plan will prefer for it, if that is settled already. */
  readonly named?: NodeId | undefined;
  /** It waits for a whole group, so the room that nodes have now says little. */
  readonly isJoin: boolean;
}

/** Each reader costs a plan, and only one of them can get the copy. */
const readersMax = 8;

export function createReaderSearch(deps: ReadersDeps): CollectDeps["nodesOfReaders"] {
  const self = deps.options.nodeId;
  return async (record) => {
    const readers = (await readersOf(deps, record)).slice(0, readersMax);
    const choices = readers.map((reader) => nodesOf(deps, reader));
    // A reader that can run here may need no copy at all.
    return choices.toSorted((a, b) => Number(a.includes(self)) - Number(b.includes(self))).flat();
  };
}

function nodesOf(
  { ports, members, picker }: ReadersDeps,
  { needs, key, named, isJoin }: Reader,
): readonly NodeId[] {
  const ranked = members.sleepersLast(rendezvousOrder(ports.hash, key, members.preferred(needs)));
  const first = ranked.find((node) => node === named) ?? ranked[0];
  const likely = isJoin ? first : (picker.nodeForInputs(needs, named ?? first) ?? first);
  return likely === undefined ? ranked : [likely, ...ranked];
}

/** Whatever waits for a group gets the outputs of its members too. */
async function readersOf(deps: ReadersDeps, record: TaskRecord): Promise<readonly Reader[]> {
  const { member } = record.decided.spec;
  const group = member && deps.replica.live(member.group)?.working;
  const dependents = dependentsOf(deps, record);
  if (group === undefined) return dependents;
  const steps = await stepsAfter(deps, group, record);
  const joins = (await readersOf(deps, group)).map((reader) => ({ ...reader, isJoin: true }));
  return [...steps, ...dependents, ...joins];
}

function dependentsOf({ replica }: ReadersDeps, { id }: TaskRecord): readonly Reader[] {
  return replica.rows.dependentsOf(id).flatMap((key) => {
    const dependent = replica.live(key)?.working;
    if (dependent === undefined) return [];
    const needs = needsOf(dependent.decided.spec);
    // A task without resources goes by its rank, which follows from its id.
    const named = needs.resources && (dependent.fast ?? dependent.origin);
    return { needs, key, named, isJoin: false };
  });
}

async function stepsAfter(
  { plans }: ReadersDeps,
  group: TaskRecord,
  { decided: { spec } }: TaskRecord,
): Promise<readonly Reader[]> {
  const plan = await plans.of(group.decided.spec).catch((error: unknown) => {
    // Without the plan, the outputs may only have to move once more.
    if (error instanceof BlanketError) return [];
    throw error;
  });
  const number = plan.findIndex(({ name }) => name === (spec.member?.step ?? ""));
  return plan
    .filter((step) => step.needs.includes(number) && step.sameNodeAs === undefined)
    .map((step) => {
      const isJoin = plan[number]?.items !== undefined && !step.follows?.includes(number);
      const key = [group.id, step.name, isJoin ? "" : spec.member?.index].join("/");
      return { needs: needsFor({ group, step }), key, isJoin };
    });
}
