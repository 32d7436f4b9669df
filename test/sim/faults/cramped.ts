import { noRoom } from "../../../src/core/output/large-files.ts";
import { referencedFiles } from "../../../src/core/output/referenced-files.ts";
import type { Files } from "../../../src/ports/files.ts";
import type { SimDisk } from "../host/sim-disk.ts";
import type { Judge } from "../judge/judge.ts";
import type { Trace } from "../trace.ts";

/**
 * Checks each deletion of a checkpoint's blob (I63). If `isCramped`, the disk has room for the
 * store, but not for some checkpoints. The id and the attempt decide which, so it uses no chance.
 */
export function watchCheckpoints(judge: Judge, trace: Trace, name: string, isCramped: boolean) {
  function refuse(what: string, id: string, attempt: number, everyNth: number): void {
    if (!isCramped || (Number.parseInt(id.slice(0, 2), 16) + attempt) % everyNth !== 0) return;
    trace.count(name, what, () => id);
    throw noRoom(name, 2, 1);
  }

  return (files: Files, disk: SimDisk): Files => ({
    ...files,
    async prepare(plan) {
      // Two attempts in a row.
      const pair = Math.floor(plan.attempt / 2);
      if (plan.restored?.length) refuse("no room to prepare", plan.id, pair, 3);
      await files.prepare(plan);
    },
    packCheckpoint: (id, attempt, wanted) =>
      files.packCheckpoint(id, attempt, {
        ...wanted,
        async beforeStore() {
          await wanted.beforeStore?.();
          // Its ranks would have no checkpoint in common.
          if (disk.get("task", id)?.decided.spec.member?.gang) return;
          refuse("no room to save", id, attempt, 5);
        },
      }),
    async dropBlob(sha256) {
      const wasHere = files.heldBytes(sha256) > 0;
      const user = disk
        .rows("task")
        .find(
          ([, task]) =>
            !task.removed && referencedFiles(task).some((file) => file.sha256 === sha256),
        );
      await files.dropBlob(sha256);
      if (!wasHere || files.heldBytes(sha256) > 0) return;
      trace.count(name, "superseded checkpoint deleted", () => sha256);
      judge.hold(
        `${name} deletes ${sha256}`,
        () => user && `its record of ${user[0]} needs it (I63)`,
      );
    },
  });
}
