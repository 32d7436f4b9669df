/**
 * Goal: the comments in a list of commands are no members, whichever client sends it.
 * Method: whole engines in virtual time.
 */
import { expect, it } from "vitest";

import { submittedFilePath } from "../../../../src/core/spec/submitted-file.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

const lines = ["# finished", "echo one", "  # echo old", "echo two # new"];

it.each([
  ['eval "$BLANKET_ITEM"', ["echo one", "echo two # new"], [expect.stringContaining("2 comments")]],
  ['cat "$BLANKET_ITEM"', lines, []],
])("%s gets the items %j from a file and from a list", async (command, items, warnings) => {
  const { apply, at, ended, members, upload } = await startGroupCluster(["rabbit", "otter"]);
  await apply("job", `command = '${command}'`);
  await apply("bash_task", 'command = "true"');
  const files = [await upload("jobs.txt", lines.join("\r\n"))];
  const typeFile = await upload(submittedFilePath, `command = '${command}'`);
  for (const source of [
    { type: "./job.toml", array: { items: { kind: "list", items: lines } }, files: [typeFile] },
    { array: { items: { kind: "file", path: "jobs.txt" } }, files },
    { array: { items: { kind: "list", items: lines } }, files: [] },
  ]) {
    const submission = { type: "job", environment: {}, tags: [], ...source };
    const submitted = await at((control) => control.submit(submission, "test"));
    expect(submitted.warnings).toEqual(warnings);
    await ended(submitted.task, "otter");
    const ran = await members(submitted.task, {}, "otter");
    expect(ran.toSorted((a, b) => a.index - b.index).map(({ item }) => item)).toEqual(items);
  }
});
