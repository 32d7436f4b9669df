/** Goal: an unreadable note is an error, because its absence would mean that all is well. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "vitest";

import { readInputs } from "../../../src/adapters/files-disk/inputs/input-list.ts";
import { inputListPath } from "../../../src/adapters/files-disk/live-files.ts";
import { readDroppedRecords } from "../../../src/adapters/store-level/dropped-records.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

it("reports an unreadable list of inputs, which may be shared with other tasks", async () => {
  const directory = join(await tempDirectory(), "task");
  expect(await readInputs(directory)).toBeUndefined();
  mkdirSync(inputListPath(directory), { recursive: true });
  await expect(readInputs(directory)).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
});

it("reports an unreadable LevelDB log, which may say that records were lost", async () => {
  const directory = await tempDirectory();
  expect(await readDroppedRecords(directory)).toEqual([]);
  mkdirSync(join(directory, "LOG"));
  await expect(readDroppedRecords(directory)).rejects.toMatchObject({ code: "STORE_UNREADABLE" });
});
