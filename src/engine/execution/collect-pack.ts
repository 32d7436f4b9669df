import { limits } from "../../core/limits.ts";
import { itemCodes, type Pack } from "../../core/pack/pack.ts";
import { packOutcome, parseReport, type Report, reportName } from "../../core/pack/report.ts";
import type { Outcome } from "../../core/register/value.ts";
import { withSpec } from "../../core/task/record.ts";
import { errorMessage } from "../base/session.ts";
import { readWhole, storeText } from "../files/blob-text.ts";
import {
  type CollectDeps,
  collectOutputs,
  copyToSecondNode,
  type EndedRun,
} from "./collect-outputs.ts";

/** Like `collectOutputs`, for an attempt that may be a pack. */
export function collectAttempt(deps: CollectDeps, run: EndedRun): Promise<Outcome> {
  const pack = run.record.decided.spec.member?.pack;
  return pack === undefined ? collectOutputs(deps, run) : collectPack(deps, run, pack);
}

/** The items that succeeded pass on their data, however the pack has ended. */
async function collectPack(deps: CollectDeps, run: EndedRun, { items }: Pack): Promise<Outcome> {
  try {
    const report = parseReport(await readReport(deps, run), items);
    const { pack, ...outcome } = packOutcome(items, report, run.outcome);
    const packed = await packOutputs(deps, run, report);
    if (packed.kind !== "success") return packed;
    const [{ outputs }, results] = [packed, await storeResults(deps, run, report)];
    return {
      ...outcome,
      ...(outputs && { outputs }),
      ...(pack && { pack: { ...pack, ...(results && { results }) } }),
    };
  } catch (error) {
    const reason = `the ends of its items cannot be collected: ${errorMessage(error)}`;
    return { kind: "error", at: run.outcome.at, reason };
  }
}

async function readReport({ ports }: CollectDeps, { record, attempt }: EndedRun): Promise<string> {
  const file = await ports.files.open(record.id, reportName, attempt);
  if (file?.kind !== "file" || file.sizeBytes > limits.itemsBytesMax) return "";
  return new TextDecoder().decode(await readWhole(file.read(), file.sizeBytes));
}

async function packOutputs(deps: CollectDeps, run: EndedRun, report: Report): Promise<Outcome> {
  const { spec } = run.record.decided;
  const successes = [...report.values()].filter((item) => item.run?.code === itemCodes.succeeded);
  const inEach = (patterns: readonly string[] = []) =>
    successes.flatMap(({ index }) => patterns.map((pattern) => `${index}/${pattern}`));
  const [outputs, optionalOutputs] = [inEach(spec.outputs), inEach(spec.optionalOutputs)];
  const outcome = { kind: "success", at: run.outcome.at } as const;
  if (outputs.length === 0) return outcome;
  const record = withSpec(run.record, { ...spec, outputs, optionalOutputs });
  return collectOutputs(deps, { ...run, record, outcome });
}

async function storeResults(deps: CollectDeps, ended: EndedRun, report: Report) {
  const results = [...report.values()].flatMap(({ index, run }) =>
    run?.result ? [[index, run.result] as const] : [],
  );
  if (results.length === 0) return undefined;
  const text = JSON.stringify(Object.fromEntries(results));
  const { sha256, sizeBytes } = await storeText(deps.ports, text);
  await copyToSecondNode(deps, ended, { sha256, sizeBytes });
  return { sha256, sizeBytes };
}
