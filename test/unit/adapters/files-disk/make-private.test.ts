/**
 * Goal: a directory that cannot be closed to other users does not stay open unnoticed.
 * Method: real files. A link to itself makes `chmod` fail, also for root.
 */
import { mkdirSync, symlinkSync } from "node:fs";
import { dirname } from "node:path";

import { expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const id = "00000000-0000-8000-8000-0000000000a1";

it("ignores a missing directory, and logs any other failure once", async () => {
  const log = createSilentLog();
  const dataDirectory = await tempDirectory();
  const files = createDiskFiles({ log, clock: createManualClock(0) }, { dataDirectory });
  files.makePrivate(id, 1);
  expect(log.entries).toEqual([]);

  const path = files.directoryOf(id);
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(path, path);
  files.makePrivate(id, 1);
  files.makePrivate(id, 1);
  expect(log.entries).toMatchObject([{ level: "warn", fields: { task: id, code: "ELOOP" } }]);
});
