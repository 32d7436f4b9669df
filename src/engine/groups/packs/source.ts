import { assert } from "../../../core/errors.ts";
import type { Items } from "../../../core/group/items.ts";
import type { EndLine, HeadLine } from "../../../core/pack/report.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { decodeCodes, itemCodes } from "../../../core/spec/pack.ts";
import type { Membership } from "../../../core/spec/progress.ts";
import { lagging } from "../availability.ts";
import type { InputsDeps } from "../inputs.ts";
import type { StepOf } from "../member-rows.ts";
import { readItems } from "../read-items.ts";

/** The array whose items a pack runs. */
export type Source = StepOf & { readonly items: Items };

export async function sourceIn(
  deps: InputsDeps,
  group: TaskRecord,
  member: Membership,
): Promise<Source> {
  const plan = await deps.plans.of(group.decided.spec);
  const number = plan.findIndex(({ name }) => name === (member.step ?? ""));
  const step = plan[number];
  // Before that, the record does not say whether the step that writes the items has ended.
  if (group.decided.spec.progress?.tallies[number] === undefined)
    throw lagging(`the start of ${member.step}`);
  const items = step && (await readItems(deps, { group, number, step }, plan));
  assert(step !== undefined && items !== undefined, `${group.id} has no array for its pack`);
  return { group, number, step, items };
}

/** The source of a pack that is starting. */
export type ReadSource = (member: Membership) => Promise<Source>;

/** A file of items is parsed once for all packs that start within this time. */
const sourceKeptMs = 30_000;

export function createSourceReader(deps: InputsDeps): ReadSource {
  const sources = new Map<string, Source>();
  return async (member) => {
    const key = `${member.group}/${member.round}/${member.step}`;
    const source = sources.get(key) ?? (await readSource(deps, member));
    if (!sources.has(key)) deps.ports.clock.after(sourceKeptMs, () => sources.delete(key));
    sources.set(key, source);
    return source;
  };
}

async function readSource(deps: InputsDeps, member: Membership): Promise<Source> {
  const group = await deps.replica.fetch(member.group);
  if (group?.decided.spec.progress?.round !== member.round)
    throw lagging(`round ${member.round} of ${member.group}`);
  return sourceIn(deps, group, member);
}

const { kept, succeeded, failed, timedOut, cancelled, lost } = itemCodes;
const startedCodes: readonly string[] = [succeeded, failed, timedOut, cancelled, lost];

/**
 * The report of an ended pack as far as the records tell it: its items, and which of them ran.
 * `ends` are the codes in its outcome. @throws NODE_SYNCING, NODE_AWAY, FILES_GONE
 */
export async function recordedReport(
  deps: InputsDeps,
  member: Membership,
  ends: string,
): Promise<string> {
  const group = await deps.replica.fetch(member.group);
  if (group === undefined) throw lagging(`the group ${member.group}`);
  const { items } = await sourceIn(deps, group, member);
  const position = member.pack?.position ?? 0;
  const head: HeadLine[number][] = [];
  const runs: (number | EndLine)[] = [];
  for (const [offset, code] of decodeCodes(ends).split("").entries()) {
    if (code === kept) continue;
    head.push([items.indexAt(position + offset), items.at(position + offset).text]);
    if (startedCodes.includes(code)) runs.push(offset, [code === lost ? failed : code, 0, 0, 0]);
  }
  return [head, ...runs].map((line) => `${JSON.stringify(line)}\n`).join("");
}
