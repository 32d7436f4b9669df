// The items of a pack: from its report, or from the records if no reachable node has that.

import { BlanketError } from "../../core/errors.ts";
import { stepVariables } from "../../core/group/member-records.ts";
import { limits } from "../../core/limits.ts";
import { itemState, type PackItem, packItem } from "../../core/pack/item-view.ts";
import { type ItemRun, parseReport, type Report, reportName } from "../../core/pack/report.ts";
import { parseTime } from "../../core/parse-time.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { decodeCodes, itemCodes } from "../../core/spec/pack.ts";
import type { Membership } from "../../core/spec/progress.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { maskResult } from "../../core/task-type/hidden-values.ts";
import { maskDerived } from "../../core/task-type/mask.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { shownResult } from "../../core/task/to-view.ts";
import { readWhole } from "../files/blob-text.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { createResultFiles } from "../files/result-files.ts";
import { lagging } from "../groups/availability.ts";
import type { InputsDeps } from "../groups/inputs.ts";
import { readResults } from "../groups/packs/data.ts";
import { type Source, sourceIn } from "../groups/packs/source.ts";
import type { TaskPresenter } from "../query/task-view.ts";

export interface ItemsDeps extends InputsDeps {
  readonly presenter: TaskPresenter;
  /** The arrays that were read recently. Without it, each pack parses its file of items again. */
  readonly sources?: Map<string, Source>;
}

const sourceKeptMs = 10_000;

/** Items of one pack, by their places in it. */
export interface PackPart {
  readonly record: TaskRecord;
  readonly source: Source;
  readonly offsets: readonly number[];
}

/**
 * The packs that run the items of `newest`, because a retry keeps those that have succeeded. It
 * follows only packs of `types`. @throws NODE_SYNCING, NODE_AWAY, FILES_GONE
 */
export async function partsOf(
  deps: ItemsDeps,
  newest: TaskRecord,
  types?: readonly string[],
): Promise<readonly PackPart[]> {
  const { member } = newest.decided.spec;
  if (member?.pack === undefined) return [];
  const source = await sourceOf(deps, member);
  const parts: PackPart[] = [];
  let wanted = Array.from(decodeCodes(member.pack.items), (_, offset) => offset);
  for (let record = newest; ;) {
    const codes = decodeCodes(record.decided.spec.member?.pack?.items ?? "");
    const kept = wanted.filter((offset) => codes[offset] === itemCodes.kept);
    const earlier = kept.length > 0 && record.retryOf && (await deps.replica.fetch(record.retryOf));
    if (!earlier || types?.includes(earlier.decided.spec.type) === false)
      return [...parts, { record, source, offsets: wanted }];
    const offsets = wanted.filter((offset) => codes[offset] !== itemCodes.kept);
    if (offsets.length > 0) parts.push({ record, source, offsets });
    record = earlier;
    wanted = kept;
  }
}

async function sourceOf(deps: ItemsDeps, member: Membership): Promise<Source> {
  const { sources, replica, ports } = deps;
  const group = await replica.fetch(member.group);
  if (group === undefined) throw lagging(`the group ${member.group}`);
  const key = `${group.id}/${group.decided.spec.progress?.round}/${member.step}`;
  const source = sources?.get(key) ?? (await sourceIn(deps, group, member));
  if (sources?.has(key) === false) ports.clock.after(sourceKeptMs, () => sources.delete(key));
  sources?.set(key, source);
  return source;
}

/** A retry may have shortened the array since. */
export function placeAt({ record, source: { items } }: PackPart, offset: number) {
  const { pack, index = 0 } = record.decided.spec.member ?? {};
  const position = (pack?.position ?? 0) + offset;
  if (position < items.count) return { index: items.indexAt(position), item: items.at(position) };
  return { index: index + offset, item: { text: "", variables: {} } };
}

/** A pack at one moment. */
export interface ReadPack extends PackPart {
  readonly view: TaskView;
  readonly codes: string;
  readonly files: ResultFiles;
  readonly text: string;
  readonly report: Report;
  /** Why there is no report, although the pack has started. */
  readonly error?: BlanketError;
  /** By index. Read only if there is no report. */
  readonly results?: Readonly<Record<number, Environment>>;
}

export async function readPack(deps: ItemsDeps, part: PackPart): Promise<ReadPack> {
  const view = deps.presenter.show(part.record);
  const codes = decodeCodes(view.pack?.items ?? "");
  const files = createResultFiles(deps);
  const pack: ReadPack = { ...part, view, codes, files, text: "", report: new Map() };
  if (view.startedAt === null) return pack;
  try {
    return await withReport(pack);
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    const blob = finalOutcome(part.record)?.pack?.results;
    return { ...pack, error, results: (await readResults(deps, blob).catch(ifUnreadable)) ?? {} };
  }
}

async function withReport(pack: ReadPack): Promise<ReadPack> {
  const { record, view, codes, files } = pack;
  const file = await files.open(record.id, reportName);
  const isThere = file?.kind === "file" && file.sizeBytes <= limits.itemsBytesMax;
  const text = isThere ? new TextDecoder().decode(await readWhole(file.read())) : "";
  const report = parseReport(text, codes);
  if (report.size > 0 || !isFinal(view.state)) return { ...pack, text, report };
  if (codes.includes(itemCodes.succeeded) || (await files.open(record.id, "")) === undefined)
    throw missingReport(pack);
  // The pack's log says why its runner did not start, so the first item gets that log.
  const first = codes.split("").findIndex((code) => code !== itemCodes.kept);
  const { index, item } = placeAt(pack, first);
  const run: ItemRun = { attempt: 1, durationUs: 0, stdout: [0, Infinity], stderr: [0, Infinity] };
  return { ...pack, report: new Map([[first, { index, text: item.text, run }]]) };
}

function missingReport({ record: { id } }: ReadPack): BlanketError {
  const message = `the report of the pack ${id} is missing; cannot read the logs and files of its items.`;
  return new BlanketError("FILES_GONE", message, { id });
}

function isUnreadable(error: unknown): error is BlanketError {
  const codes = ["NODE_AWAY", "FILES_GONE", "FILE_UNKNOWN", "PEER_UNREACHABLE"];
  return error instanceof BlanketError && codes.includes(error.code);
}

export function ifUnreadable(error: unknown): undefined {
  if (!isUnreadable(error)) throw error;
}

/** Why the log and the files of an item that may have run cannot be found. */
function errorAt(pack: ReadPack, offset: number): BlanketError | undefined {
  const code = pack.codes[offset];
  if (code === itemCodes.kept) return missingReport(pack);
  return code === itemCodes.due && isFinal(pack.view.state) ? undefined : pack.error;
}

/** An attempt of an item, by default its last. @throws NODE_AWAY, FILES_GONE */
export function runAt(pack: ReadPack, offset: number, attempt?: number): ItemRun | undefined {
  const error = errorAt(pack, offset);
  if (error !== undefined) throw error;
  const last = pack.report.get(offset)?.run;
  if (last === undefined || attempt === undefined || attempt === last.attempt) return last;
  if (attempt > last.attempt) return undefined;
  const start = `\n${offset}\n`;
  const beforeNext = pack.text.split(start, attempt + 1).join(start);
  return parseReport(`${beforeNext}\n`, pack.codes).get(offset)?.run;
}

export function itemAt(pack: ReadPack, offset: number): PackItem {
  const { group, step } = pack.source;
  const place = placeAt(pack, offset);
  const { index = place.index, text = place.item.text, run } = pack.report.get(offset) ?? {};
  // The report of a 0.5.0 node is not masked.
  const all = stepVariables(group.decided.spec, step, pack.record.decided.spec.inherited, place);
  const shown = maskDerived({ ...all, BLANKET_ITEM: text }, step.name !== "");
  const cells = Object.keys(place.item.variables).map((name) => [name, shown.variables[name]]);
  const reported = {
    index,
    text: shown.variables["BLANKET_ITEM"] ?? "",
    ...(cells.length > 0 && { row: Object.fromEntries(cells) }),
    ...(run && { run }),
  };
  const item = packItem(pack.view, reported, stateAt(pack, offset, run));
  const result = errorAt(pack, offset) ? pack.results?.[index] : item.result;
  return {
    ...item,
    result: shownResult(pack.record, result && maskResult(result, all)),
    reason: item.reason && shown.text(item.reason),
    ...(item.state === "RUNNING" && { startedAt: latestStart(pack) }),
    ...(errorAt(pack, offset) && { attempt: 1 }),
  };
}

function latestStart({ view, report }: ReadPack): string {
  const ranUs = [...report.values()].reduce((sum, { run }) => sum + (run?.durationUs ?? 0), 0);
  return rfc3339((parseTime(view.startedAt ?? view.createdAt) ?? 0) + Math.floor(ranUs / 1_000));
}

function stateAt({ view, codes }: ReadPack, offset: number, run?: ItemRun): TaskState {
  if (run?.willRetry && !isFinal(view.state)) return "WAITING";
  return itemState(view, codes.charAt(offset), run);
}
