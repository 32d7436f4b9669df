/**
 * Goal: arrays and workflows, as users type them, outlive the node that accepted them.
 * Method: three real nodes. Every command appends its name to a file when it starts. Members then
 * wait for a gate, which opens once the accepting node has been killed.
 *
 * @module-tag smoke
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { shell } from "../support/shell.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const photos = ["a.jpg", "b b.jpg", "it's $HOME.jpg"];

/** Returns the names that the commands record. */
function writeExamples(place: string): readonly string[] {
  const write = (path: string, text: string) => writeFileSync(join(place, path), text);
  const work = `sh ${place}/work.sh`;
  write("work.sh", `echo "$*" >> ${place}/starts; until [ -e ${place}/gate ]; do sleep 0.1; done`);
  write("starts", "");
  write("customers.csv", '\uFEFFNAME;CITY\r\n"Ann; Lee";Oslo\r\n\r\nBo;Köln\r\n');
  for (const photo of photos) write(photo, `pixels of ${photo}\n`);
  write("convert.sh", `${work} convert "$1" && cp "$1" small.png`);
  mkdirSync(join(place, "types"));
  write("types/render.toml", `command = '${work} render "$BLANKET_INDEX"'`);
  write("types/train.toml", `command = '${work} train "$LR" "$SEED"'`);
  write("types/report.toml", `command = '${work} report "$NAME" "$CITY"'`);
  write(
    "types/thumbnail.toml",
    `command = '${work} resize "$BLANKET_ITEM" && echo "small $BLANKET_ITEM" > out.png'`,
  );
  write(
    "types/gallery.toml",
    `[steps.list]
command = 'echo list >> ${place}/starts; seq 6 > items.txt; echo COUNT=6 > "$BLANKET_OUTPUT"'
outputs = ["items.txt"]

[steps.resize]
type = "thumbnail"
needs = ["list"]
each = { step = "list", file = "items.txt" }
max_parallel = 2
outputs = ["*.png"]

[steps.report]
command = '${work} join; echo "$LIST_COUNT images"; cat inputs/resize/*/out.png'
needs = ["list", "resize"]
if = "always"`,
  );
  return [
    ...photos.map((photo) => `convert ${photo}`),
    ...oneTo(12).map((index) => `render ${index}`),
    ...["0.1", "0.01"].flatMap((rate) => oneTo(3).map((seed) => `train ${rate} ${seed}`)),
    "report Ann; Lee Oslo",
    "report Bo Köln",
    "list",
    ...oneTo(6).map((item) => `resize ${item}`),
    "join",
  ];
}

function oneTo(length: number): number[] {
  return Array.from({ length }, (_, position) => position + 1);
}

test("the documented examples finish when the node that accepted them is killed", async () => {
  const place = await tempDirectory();
  const expected = writeExamples(place);
  const starts = () => readFileSync(join(place, "starts"), "utf8").split("\n").slice(0, -1);
  // Only `render` runs on rabbit, so all other groups must finish without it.
  const nodes = await startTestCluster([
    { name: "rabbit", args: ["--slots", "2"] },
    { name: "otter", args: ["--slots", "3", "--tags", "steady"] },
    { name: "badger", args: ["--slots", "3", "--tags", "steady"] },
  ]);
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const [rabbit, otter] = nodes;
  async function type(line: string, { url } = rabbit): Promise<string> {
    const ended = await shell(`cd "$PLACE" && ${line}`, { BLANKET_URL: url, PLACE: place });
    expect(ended, line).toMatchObject({ code: 0 });
    return ended.out.trim();
  }

  await type("blanket apply types");
  const gallery = await type("blanket submit -q gallery --tags steady");
  await eventually("the fan-out has begun", () => starts().includes("resize 2"));
  const [render, ...arrays] = await Promise.all(
    [
      "blanket submit -q render --array 1-12 --max-parallel 2 --tags node:rabbit",
      'ls *.jpg | blanket run -q --each - --upload-items --name thumbs --tags steady -- sh "$PLACE/convert.sh" {}',
      "blanket submit -q train --matrix LR=0.1,0.01 --matrix SEED=1,2,3 --tags steady",
      "blanket submit -q report --each customers.csv --tags steady",
    ].map((line) => type(line)),
  );
  await eventually("all slots are busy", () => starts().length === 9);
  await rabbit.kill("SIGKILL");
  writeFileSync(join(place, "gate"), "");

  await type(`blanket wait --timeout 30s ${gallery} ${arrays.join(" ")}`, otter);
  const restarted = await rabbit.restart(["--slots", "2"]);
  onTestFinished(() => restarted.dispose());
  await type(`blanket wait --timeout 30s ${render}`, otter);
  expect(starts().toSorted()).toEqual(expected.toSorted());
  const joins = await otter.request("GET", `/task/?parent=${gallery}&step=report`);
  const [{ id }] = (await joins.json()) as TaskView[];
  expect((await type(`blanket logs ${id}`, otter)).split("\n")).toEqual([
    "6 images",
    ...oneTo(6).map((item) => `small ${item}`),
  ]);
  expect(await type("blanket get thumbs got > /dev/null && cat got/*/small.png", otter)).toBe(
    photos.map((photo) => `pixels of ${photo}`).join("\n"),
  );
});
