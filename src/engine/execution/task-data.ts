// The data sets of an attempt, as its command sees them.

import {
  type DataPlace,
  logEndBytes,
  mayBeRefusedWrite,
  withRefusedWrite,
} from "../../core/data/refused-write.ts";
import type { DataLink } from "../../core/data/task-data.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Outcome } from "../../core/register/value.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { DataStore } from "../../ports/data-store.ts";
import type { DirectoryPlan } from "../../ports/directory-plan.ts";
import type { RunRequest } from "../../ports/runner.ts";
import type { EnginePorts } from "../base/ports.ts";

export function dataLinksOf(store: DataStore, { data = [] }: TaskSpec): readonly DataLink[] {
  return data.flatMap(({ tree, ...use }) =>
    tree ? { path: use.path, target: store.pathOf(tree), reference: referenceText(use) } : [],
  );
}

/** A command that runs in another directory has only the variables. */
export function linksFor(spec: TaskSpec, links: readonly DataLink[]): Pick<DirectoryPlan, "links"> {
  return links.length === 0 || spec.cwd !== undefined ? {} : { links };
}

export function dataPathsOf(links: readonly DataLink[]): Pick<RunRequest, "dataPaths"> {
  return links.length === 0 ? {} : { dataPaths: [...new Set(links.map(({ target }) => target))] };
}

export function dataPlacesOf(store: DataStore, spec: TaskSpec): readonly DataPlace[] {
  const links = dataLinksOf(store, spec);
  return linksFor(spec, links).links ?? links.map(({ path: _path, ...place }) => place);
}

/** Explains a failure to write into a data set. Never rejects. */
export async function withDataNoted(
  { files, data, log }: EnginePorts,
  { record, attempt }: { readonly record: TaskRecord; readonly attempt: number },
  outcome: Outcome,
): Promise<Outcome> {
  const { id, decided } = record;
  const { spec } = decided;
  if (spec.data === undefined || !mayBeRefusedWrite(outcome)) return outcome;
  const stream = spec.tty ? "stdout" : "stderr";
  try {
    const from = Math.max(0, (await files.logSize(id, stream, attempt)) - logEndBytes);
    const logEnd = await files.readLog(id, stream, from, logEndBytes, attempt);
    const where = { places: dataPlacesOf(data, spec), directory: files.directoryOf(id) };
    return withRefusedWrite(outcome, logEnd, where);
  } catch (error) {
    log.debug("could not read the end of a log", { task: id, error });
    return outcome;
  }
}
