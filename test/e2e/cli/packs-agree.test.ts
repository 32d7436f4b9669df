/**
 * Goal: `--pack` changes the speed of an array, and nothing that its user sees.
 * Method: random arrays run on one real node with and without it. BLANKET_RUNS tries more.
 *
 * @module-tag smoke
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import * as fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";

import { limits } from "../../../src/core/limits.ts";
import { createCli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { fileChanges, makeProject, snapshotOf } from "../../support/file-changes.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

needs("fallocate");

const logBytesMax = limits.logBytesMaxMin;
let node: TestNode;

beforeAll(async () => {
  node = await startTestNode({ environment: { BLANKET_LOG_BYTES_MAX: `${logBytesMax}` } });
});

afterAll(() => node.dispose());

const fill = (share: number) => `seq -f %0200g 99999 | head -c ${Math.round(share * logBytesMax)}`;
const prints = [
  "true",
  "ls -R",
  "printf 'no newline'",
  fill(0.6),
  "echo R=$BLANKET_INDEX > $BLANKET_OUTPUT",
];
const failures = [
  'echo "no such tree: $BLANKET_ITEM" >&2; exit 3',
  "echo nonsense > $BLANKET_OUTPUT",
  "kill -9 $$",
  "no-such-program",
  "[ $BLANKET_ATTEMPT = 2 ]",
  "echo stuck >&2; exec sleep 600",
];

const item = fc.record({
  changes: fc.array(fc.constantFrom(...fileChanges), { maxLength: 2 }),
  print: fc.constantFrom(...prints),
  end: fc.oneof(fc.constant("true"), fc.constantFrom(...failures)),
});

const array = fc.record({
  items: fc.array(item, { minLength: 3, maxLength: 9 }),
  pack: fc.constantFrom("2", "4", "100", "auto"),
  hasUploads: fc.constantFrom(true, true, false),
  flags: fc.subarray(["--changed", "--output=a"]),
  // Not both, because how many members start during the delay of a retry depends on their speed.
  policy: fc.constantFrom([], ["--retries=1"], ["--max-failures=2", "--max-parallel=1"]),
});

/** Has every kind of output and of failure, whatever the seed. */
const everything = {
  items: failures.map((end, at) => ({
    changes: fileChanges.filter((_, place) => place % failures.length === at),
    print: prints[at] ?? fill(0.6),
    end,
  })),
  pack: "100",
  hasUploads: true,
  flags: [],
  policy: [],
};

const numRuns = Number(process.env["BLANKET_RUNS"] ?? 3);
const arrays = [everything, ...(await fc.sample(array, { numRuns, plugins: [fc.unbiased()] }))];

function withoutIdsAndTimes(text: string): string {
  return text
    .replaceAll(/\b[\da-f]{8}(-[\da-f-]{27})?\b/g, "ID")
    .replaceAll(/\b(in|after) (\d[\d.]*m?s|\d+m ?\d*s?)\b/g, "$1 TIME")
    // Members are downloaded at once, and named as they finish.
    .replaceAll(/(^ID: left out .*\n)+/gm, (lines) => lines.split(/^/m).toSorted().join(""));
}

async function seen(...words: string[]) {
  const { code, out, err } = await createCli(node.url).blanket(...words);
  return { code, out: withoutIdsAndTimes(out), err: withoutIdsAndTimes(err) };
}

test.each(arrays)(
  "array %# looks the same with --pack $pack",
  { timeout: 180_000 },
  async (given) => {
    const { items, pack, hasUploads, flags, policy } = given;
    const cases = items.map(
      ({ changes, print, end }, at) =>
        `${at + 1}) (${[...changes, "true"].join("; ")}) 2>/dev/null; ${print}; ${end};;`,
    );
    const shared = [
      `--matrix=TREE=${items.map((_, at) => `oak ${at}`).join()}`,
      "--timeout=4s",
      ...(hasUploads ? ["-f", `${await makeProject()}:.`] : []),
      ...flags,
      ...policy,
    ];
    async function run(...own: string[]) {
      const name = `a${crypto.randomUUID()}`;
      const saved = join(await tempDirectory(), "out");
      const command = `case $BLANKET_INDEX in ${cases.join(" ")} esac`;
      const waited = await seen(
        "run",
        ...shared,
        ...own,
        "--name",
        name,
        "--wait",
        "--get",
        saved,
        "--",
        command,
      );
      return {
        waited: JSON.parse(JSON.stringify(waited).replaceAll(saved, "OUT")),
        stdout: await seen("logs", name, "--stream", "stdout"),
        failed: await seen("logs", name, "--stream", "stderr", "--failed"),
        table: readFileSync(join(saved, "items.tsv"), "utf8"),
        // A member has that file only if the node happened to look between two of its writes.
        files: Object.entries(snapshotOf(saved)).filter(
          ([path]) => !path.endsWith("/blanket.order"),
        ),
      };
    }
    const [plain, packed] = await Promise.all([run(), run("--pack", pack)]);
    expect(plain.table).toContain("oak 1");
    expect(packed).toEqual(plain);
  },
);

test("a log beyond the limit is cut at the same places", async () => {
  async function run(name: string, ...own: string[]) {
    // Only just beyond it, because the node cuts a log that is still growing elsewhere.
    const command = fill(1.001);
    await seen("run", "--array=1-2", ...own, "--name", name, "--wait", "--", command);
    await eventually(
      "the logs are cut",
      async () => (await seen("logs", name)).out.length < 1.7 * logBytesMax,
    );
    const saved = join(await tempDirectory(), "out");
    const { code } = await seen("get", name, saved);
    return { code, logs: await seen("logs", name), files: snapshotOf(saved) };
  }
  expect(await run("packed", "--pack=2")).toEqual(await run("plain"));
});
