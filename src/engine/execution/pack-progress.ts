import type { TaskId } from "../../core/ids.ts";
import { type Report, reportName } from "../../core/pack/report.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { decodeCodes, encodeCodes, itemCodes } from "../../core/spec/pack.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { EnginePorts } from "../base/ports.ts";
import { readReport } from "./collect-pack.ts";

/** An attempt on this node. */
interface Attempt {
  readonly id: TaskId;
  readonly attempt: number;
}

/** Reads how far a pack is. Undefined if its report has not grown since the last call. */
export function createPackReader(
  ports: EnginePorts,
): (run: Attempt, record: TaskRecord) => Promise<Progress | undefined> {
  const sizes = new WeakMap<Attempt, number>();
  return async (run, record) => {
    const { id, attempt } = run;
    const { items = "" } = record.decided.spec.member?.pack ?? {};
    try {
      const file = await ports.files.open(id, reportName, attempt);
      if (file?.kind !== "file" || file.sizeBytes === sizes.get(run)) return undefined;
      const report = await readReport(ports, { record, attempt }, items);
      sizes.set(run, file.sizeBytes);
      return progressOf(report, items, attempt);
    } catch (error) {
      ports.log.debug("could not read the report of a pack", { task: id, error });
      return undefined;
    }
  };
}

function progressOf(report: Report, items: string, attempt: number): Progress | undefined {
  if (![...report.values()].some(({ run }) => run)) return undefined;
  const codes = decodeCodes(items).split("");
  let running: number | undefined;
  let ended = 0;
  for (const [offset, { run }] of report) {
    if (run === undefined || run.willRetry) continue;
    codes[offset] = run.code ?? itemCodes.due;
    if (run.code === undefined) running = offset;
    else ended += 1;
  }
  return {
    percent: Math.floor((100 * ended) / report.size),
    note: null,
    pack: {
      attempt,
      items: encodeCodes(codes.join("")),
      ...(running !== undefined && { running }),
    },
  };
}
