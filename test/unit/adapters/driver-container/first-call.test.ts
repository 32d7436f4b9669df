/**
 * Goal: the first call of podman runs alone. Of two that create its locks at once, one fails.
 * Method: a script in podman's place, because the real race is too narrow to provoke.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { prepare, removeStrays } from "../../../../src/adapters/driver-container/attempts.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

async function setUp(script) {
  const directory = await tempDirectory();
  const runtime = { name: "podman", program: join(directory, "podman") };
  writeFileSync(runtime.program, `#!/bin/sh\ncd "\${0%/*}"\n${script}\n`, { mode: 0o755 });
  writeFileSync(join(directory, "podman.used"), "");
  const host = { nodeId: "n", directory, environment: process.env, allowedMounts: [] };
  const input = { options: { image: "tiny" }, resources: {}, inherited: [] };
  const request = { attempt: 1, argv: ["true"], environment: {}, directory, input };
  return {
    start: (id) => prepare(host, runtime, { ...request, id }),
    sweep: () => removeStrays(host, runtime, () => false),
    calls: () => readFileSync(join(directory, "calls"), "utf8").split("\n"),
  };
}

test("tasks and the search for strays wait for one first call", async () => {
  const podman = await setUp('echo "$1" >>calls; sleep 0.1; echo done >>calls');
  await Promise.all([podman.sweep(), podman.start("a"), podman.start("b")]);
  expect(podman.calls().slice(0, 2)).toEqual(["info", "done"]);
  expect(podman.calls().lastIndexOf("info")).toBe(0);
});

test("a first call that failed is repeated", async () => {
  const podman = await setUp("[ -e tried ] || { : >tried; echo not yet >&2; exit 1; }");
  await expect(podman.start("a")).rejects.toThrow("not yet");
  await expect(podman.start("b")).resolves.toMatchObject({ id: "b" });
});
