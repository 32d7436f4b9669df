import { hash } from "node:crypto";

import type { TaskId } from "../../../src/core/ids.ts";
import { inStartOrder, type Manifest, reportName } from "../../../src/core/pack/report.ts";
import { readWhole } from "../../../src/engine/files/blob-text.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { MemoryFiles } from "../../doubles/memory-files.ts";
import type { Witness } from "./commands.ts";

/** An item that really started. */
export interface ItemRun {
  readonly pack: TaskId;
  readonly attempt: number;
  readonly index: number;
  readonly isSuccess: boolean;
  /** False if its runner was killed first. */
  readonly hasEnded: boolean;
}

/**
 * Plays the runner of packs. When a pack's command ends, it draws ends for the items that agree
 * with that end, and writes their report.
 */
export function createSimPacks(
  witness: Witness,
  files: () => MemoryFiles,
): Witness & { readonly runs: readonly ItemRun[] } {
  const manifests = new Map<TaskId, Manifest>();
  const runs: ItemRun[] = [];

  async function readManifest(id: TaskId, name = ""): Promise<void> {
    const file = await files().open(id, name);
    if (file?.kind !== "file") return;
    const bytes = await readWhole(file.read(), file.sizeBytes);
    manifests.set(id, JSON.parse(new TextDecoder().decode(bytes)));
  }

  function report({ id: pack, attempt }: RunRequest, manifest: Manifest, exitCode?: number): void {
    const { items, failuresMax, outputs } = manifest;
    const note = (line: unknown) => files().append(pack, reportName, `${JSON.stringify(line)}\n`);
    const luck = hash("sha256", pack, "buffer");
    // In a retry, the first item has usually failed before. Half of the time, only it fails.
    const isFirstOnly = luck.readUInt8(31) < 128;
    const unlucky = items[isFirstOnly ? 0 : luck.readUInt16LE() % items.length];
    note(items.map(({ index }) => index));
    let failures = 0;
    for (const item of inStartOrder(items)) {
      const isSuccess =
        exitCode === 0 ||
        (item !== unlucky && (isFirstOnly || luck.readUInt8(item.offset % 32) > 99));
      failures += Number(!isSuccess);
      const isKilled = exitCode === undefined && (item === unlucky || failures === failuresMax);
      runs.push({ pack, attempt, index: item.index, isSuccess, hasEnded: !isKilled });
      for (const path of outputs) files().write(pack, `${item.index}/${path}`, "done\n");
      note(item.offset);
      if (isKilled) return;
      note([isSuccess ? "s" : "f", 30_000, 0, 0]);
      if (failures === failuresMax) return;
    }
  }

  return {
    runs,
    started(request) {
      witness.started(request);
      if (request.argv[0] === "pack-runner") void readManifest(request.id, request.argv[1]);
    },
    ended(request, end) {
      const manifest = manifests.get(request.id);
      if (manifest !== undefined) report(request, manifest, end?.exitCode);
      witness.ended(request, end);
    },
  };
}
