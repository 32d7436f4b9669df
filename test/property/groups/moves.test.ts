/**
 * Goal: after any edits to a sheet, a join sees what it would see in a fresh run, and no row that
 * has succeeded starts again. Method: fast-check, over the matching alone and over whole engines in
 * virtual time.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { inlineItems } from "../../../src/core/group/inline-items.ts";
import { keptIndex, matchItems, movedIndex } from "../../../src/core/group/moves.ts";
import { startGroupCluster } from "../../support/group-cluster.ts";

const seed = Number(process.env["BLANKET_SEED"] ?? 1);
const runsOr = (count: number) => ({ seed, numRuns: Number(process.env["BLANKET_RUNS"] ?? count) });
const listOf = (items: readonly string[]) => inlineItems({ kind: "list", items });
const countOf = (items: readonly string[], item: string) =>
  items.filter((one) => one === item).length;

test("matching keeps as many items as both lists have, each at an index of its own", async () => {
  const list = fc.array(fc.constantFrom("a", "b", "c", "d", "e"), { maxLength: 12 });
  await fc.assert(
    fc.property(list, list, (before, after) => {
      const change = matchItems(listOf(before), listOf(after));
      const places = before.flatMap((_, position) => movedIndex(change, position + 1) ?? []);
      expect(new Set(places).size).toBe(places.length);
      const kept = before.flatMap((item, position) => {
        const index = keptIndex(change, position + 1);
        expect(index === undefined || after[index - 1] === item).toBe(true);
        return index === undefined ? [] : item;
      });
      for (const item of before)
        expect(countOf(kept, item)).toBe(Math.min(countOf(before, item), countOf(after, item)));
    }),
    runsOr(300),
  );
});

test("a reversed list of 10,000 items keeps them all, and an insertion is one move", () => {
  const items = Array.from({ length: 10_000 }, (_, number) => `s${number}`);
  const reversed = matchItems(listOf(items), listOf(items.toReversed()));
  expect(items.every((_, at) => keptIndex(reversed, at + 1) === 10_000 - at)).toBe(true);
  const inserted = matchItems(listOf(items), listOf(["new", ...items]));
  expect(inserted).toEqual({ ranges: [], moves: [[1, 10_000, 1]] });
});

const numbered = "n $BLANKET_INDEX";
const flow = `[steps]
a = { command = "a", each = { file = "s.csv" }, outputs = ["out"] }
b = { command = "b", each = { follow = "a" }, outputs = ["out"] }
n = { command = "${numbered}", each = { follow = "b" } }
join = { command = "join", needs = ["b", "n"], if = "always" }`;

const ids = ["p", "q", "r", "s", "t"];
const round = fc.record({
  order: fc.shuffledSubarray(ids, { minLength: 1 }),
  edited: fc.subarray(ids, { maxLength: 1 }),
  failing: fc.subarray(
    ids.flatMap((id) => [`a/${id}`, `b/${id}`]),
    { maxLength: 2 },
  ),
});

/** A case takes up to half a second, and `test:long` asks for 2,000. */
const slow = { tags: "smoke", timeout: 1_800_000 };

test("retries of an edited sheet repeat only what they must", slow, async () => {
  const property = fc.property(fc.array(round, { minLength: 4, maxLength: 5 }), async (rounds) => {
    const cluster = await startGroupCluster(["rabbit"]);
    const { script, runs } = cluster;
    const versions = Object.fromEntries(ids.map((id) => [id, 0]));
    let done = new Set<string>();
    let run;
    for (const [number, { order, edited, failing }] of rounds.entries()) {
      for (const id of edited) versions[id] += 1;
      const rows = order.map((id) => `${id},${versions[id]}`);
      const expected: string[] = [];
      const next = new Set<string>();
      /** Whether the member will have succeeded. */
      function plan(label: string, out: string): boolean {
        const fails = failing.includes(label);
        script[label] = { exits: [Number(fails)], files: { out } };
        if (!done.has(`${label} ${out}`)) expected.push(label);
        if (done.has(`${label} ${out}`) || !fails) next.add(`${label} ${out}`);
        return next.has(`${label} ${out}`);
      }
      const outputs = order.map((id, at) => {
        if (!plan(`a/${id}`, rows[at]) || !plan(`b/${id}`, rows[at])) return undefined;
        plan(`${numbered}/${id}`, `${rows[at]} at ${at}`);
        return rows[at];
      });
      done = next;

      runs.length = 0;
      const files = [await cluster.upload("s.csv", `id,v\n${rows.join("\n")}\n`)];
      const options = { edit: { files }, from: ["join"] };
      run = await cluster.ended(
        await (number === 0 ? cluster.workflow(flow, { files }) : cluster.retryWith(run, options)),
      );

      expect(cluster.labels().toSorted()).toEqual([...expected, "join"].toSorted());
      const [join] = cluster.runsOf("join");
      for (const at of ids.keys())
        expect(await cluster.read(join, `inputs/b/${at + 1}/out`)).toBe(outputs[at]);
      const table = (await cluster.read(join, "blanket.inputs/n.tsv")).split("\n").slice(1, -1);
      const stateAt = (at: number) => (outputs[at] ? "SUCCESS" : "SKIPPED");
      expect(table).toEqual(order.map((id, at) => `${at + 1}\t${stateAt(at)}\t${id}`));
      const members = await cluster.members(run, { step: "a", retried: false });
      const listed = members.toSorted((x, y) => x.index - y.index).map(({ item }) => item);
      expect(listed).toEqual(order);
    }
  });
  await fc.assert(property, runsOr(6));
});
