import { differingStamps } from "../../core/group/named-files.ts";
import { limits } from "../../core/limits.ts";
import { packOutcome, parseReport, type Report, reportName } from "../../core/pack/report.ts";
import { withSpec } from "../../core/record/record.ts";
import type { Outcome } from "../../core/register/value.ts";
import { itemCodes, type Pack } from "../../core/spec/pack.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import { readWhole, storeText } from "../files/blob-text.ts";
import {
  type CollectDeps,
  collectOutputs,
  copyToSecondNode,
  type EndedRun,
} from "./collect-outputs.ts";

/** Like `collectOutputs`, for an attempt that may be a pack. */
export async function collectAttempt(deps: CollectDeps, run: EndedRun): Promise<Outcome> {
  const pack = run.record.decided.spec.member?.pack;
  const changed = await changedDuring(deps, run);
  const outcome = await (pack ? collectPack(deps, run, pack) : collectOutputs(deps, run));
  return { ...outcome, ...changed };
}

async function changedDuring(
  { ports }: CollectDeps,
  { record, attempt }: EndedRun,
): Promise<Pick<Outcome, "changedFiles">> {
  const { namedFiles } = record;
  const { cwd } = record.decided.spec;
  if (cwd === undefined || namedFiles?.attempt !== attempt) return {};
  const { stamps, used } = namedFiles;
  const now = await ports.files.stampFiles(cwd, Object.keys(stamps), used);
  const changedFiles = differingStamps(stamps, now ?? stamps);
  return Object.keys(changedFiles).length === 0 ? {} : { changedFiles };
}

/** The items that succeeded pass on their data, however the pack has ended. */
async function collectPack(deps: CollectDeps, run: EndedRun, { items }: Pack): Promise<Outcome> {
  try {
    const report = await readReport(deps.ports, run, items);
    const { pack, ...outcome } = packOutcome(items, report, run.outcome);
    const packed = await packOutputs(deps, run, report);
    if (packed.kind !== "success") return packed;
    const [{ outputs }, results] = [packed, await storeResults(deps.ports, report)];
    if (results) await copyToSecondNode(deps, run, results);
    return {
      ...outcome,
      ...(outputs && { outputs }),
      ...(pack && { pack: { ...pack, ...(results && { results }) } }),
    };
  } catch (error) {
    const reason = `the ends of its items cannot be collected: ${errorMessage(error)}`;
    return { kind: "error", at: run.outcome.at, reason, cause: "outputs-failed" };
  }
}

export async function readReport(
  { files }: { readonly files: Pick<EnginePorts["files"], "open"> },
  { record, attempt }: Pick<EndedRun, "record" | "attempt">,
  items: string,
): Promise<Report> {
  const file = await files.open(record.id, reportName, attempt);
  if (file?.kind !== "file" || file.sizeBytes > limits.itemsBytesMax) return new Map();
  return parseReport(new TextDecoder().decode(await readWhole(file.read(), file.sizeBytes)), items);
}

/** The patterns in the directory of each item that succeeded. */
export function inSuccesses(report: Report, patterns: readonly string[] = []): readonly string[] {
  return [...report.values()]
    .filter(({ run }) => run?.code === itemCodes.succeeded)
    .flatMap(({ index }) => patterns.map((pattern) => `${index}/${pattern}`));
}

async function packOutputs(deps: CollectDeps, run: EndedRun, report: Report): Promise<Outcome> {
  const { spec } = run.record.decided;
  const outputs = inSuccesses(report, spec.outputs);
  const optionalOutputs = inSuccesses(report, spec.optionalOutputs);
  const outcome = { kind: "success", at: run.outcome.at } as const;
  if (outputs.length === 0) return outcome;
  const record = withSpec(run.record, { ...spec, outputs, optionalOutputs });
  return collectOutputs(deps, { ...run, record, outcome });
}

export async function storeResults(ports: EnginePorts, report: Report) {
  const results = [...report.values()].flatMap(({ index, run }) =>
    run?.result ? [[index, run.result] as const] : [],
  );
  if (results.length === 0) return undefined;
  const text = JSON.stringify(Object.fromEntries(results));
  const { sha256, sizeBytes } = await storeText(ports, text);
  return { sha256, sizeBytes };
}
