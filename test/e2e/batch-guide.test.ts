/**
 * Goal: the commands of docs/batches.md work, and a shell gets any item of a batch as one word.
 * Method: three nodes, and a stand-in for the model. test/training/batches.test.ts has a real one.
 *
 * @module-tag smoke
 */
import { expect, test } from "vitest";

import { startBatchGuide } from "../support/batch-guide.ts";
import { needs } from "../support/needs.ts";

needs("python3");

test("the guide to batches", async () => {
  const { write, follow, embedTwice, shell } = await startBatchGuide();
  write("minilm/weights", "2");
  write(
    "model.py",
    'def load(folder):\n    return lambda text: [len(text) * int((folder / "weights").read_text())]\n',
  );
  expect((await embedTwice()).get("007")).toEqual([48]);
  expect(await follow("Other inputs")).toContain("./render --frames 3 4\n./render --frames 5\n");
  await follow("Give an array new items");
  expect(await shell.run("blanket ps --group count")).toMatch(/3 .*new\/extra\.txt\n/);
  expect(
    await shell.run("blanket run --data texts --each-data texts --batch 300 --dry-run -- wc {}"),
  ).toMatch(/^wc {} {2}# texts\/000 b.txt and 299 more\nwc {} {2}# .* and 19 more\n$/);
  await follow("In a workflow");
  await follow("Read the items in any language");

  const items = ["a  b", "line\nbreak", "-n", "$(exit 1); `exit 1`", "*.py", `'"\\`, "{}"];
  write("odd", items.map((item) => `${item}\0`).join(""));
  const command = `f() { printf "<%s>" {}; }; f x; echo "$(echo {#})"; cat "$BLANKET_ITEMS_FILE" | wc -c`;
  const out = await shell.run(`blanket run --each odd --batch 9 --follow -- '${command}'`);
  const bytes = items.join("").length + items.length;
  expect(out).toContain(`${items.map((item) => `<${item}>`).join("")}1\n${bytes}\n`);
}, 120_000);
