/**
 * Goal: packs cover each item once, and no report makes an item succeed that did not.
 * Method: fast-check draws the ends of items, and cuts or damages their report.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { firstTally, openings } from "../../../src/core/group/launch.ts";
import { takePacks, withPackEnd } from "../../../src/core/group/pack-tally.ts";
import { packOutcome, parseReport } from "../../../src/core/pack/report.ts";
import { decodeCodes, encodeCodes, type PackSize } from "../../../src/core/spec/pack.ts";
import { stepCodes } from "../../../src/core/spec/progress.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 300) };
const anyCodes = fc.string({ unit: fc.constantFrom("s", "s", "s", "f", "t", "k"), maxLength: 40 });

it("decodes what it has encoded", async () => {
  await fc.assert(
    fc.property(anyCodes, (codes) => {
      expect(decodeCodes(encodeCodes(codes))).toBe(codes);
    }),
    runs,
  );
});

it("takes exactly the successes that a cut or damaged report has in full", async () => {
  const anyKind = fc.constantFrom("success", "error", "stopped", "lost");
  const property = fc.property(
    anyCodes,
    fc.nat(300),
    fc.json(),
    anyKind,
    (codes, size, junk, kind) => {
      const own = codes.split("").flatMap((code, offset) => (code === "k" ? [] : { code, offset }));
      const lines = own.map(({ code, offset }) => `${offset}\n["${code}",1,2,3]\n`);
      const text = `[${own.map(({ offset }) => offset).join()}]\n${lines.join("")}`.slice(0, size);
      const items = encodeCodes(codes.replaceAll(/[^k]/g, "."));
      const report = parseReport(text.endsWith("\n") ? `${text}${junk}\n` : text, items);
      const outcome = packOutcome(items, report, { kind, at: 0 });
      const ends = decodeCodes(outcome.pack?.items ?? "");
      // A number among the junk reads as another start of that item.
      for (const { offset } of own.filter((item) => item.offset !== JSON.parse(junk)))
        expect(ends[offset] === "s").toBe(text.includes(`\n${offset}\n["s",1,2,3]\n`));
      expect(outcome.kind === "success").toBe(/^[sk]*$/.test(ends));
      expect(!ends.includes(".") || /[ft]/.test(ends)).toBe(true);
    },
  );
  await fc.assert(property, runs);
});

/** The sizes of the packs of an array whose items all succeed. */
function sizesOf(total: number, size: PackSize, itemUs: number): readonly number[] {
  const sizes: number[] = [];
  for (let tally = firstTally(total); tally.succeeded < total;) {
    const taken = takePacks(tally, { size, slots: 2, room: 4, bytes: 1_000, earlier: new Map() });
    ({ tally } = taken);
    for (const { position, items } of taken.packs) {
      if (position !== tally.succeeded) expect.fail(`a pack begins at ${position}`);
      sizes.push(decodeCodes(items).length);
      const pack = { items: items.replace(".", "s"), itemUs };
      tally = withPackEnd(tally, position, { kind: "succeeded", pack });
    }
  }
  return sizes;
}

it("cuts an array into consecutive packs", async () => {
  const anySize = fc.oneof(fc.integer({ min: 1, max: 1_000 }), fc.constant("auto" as const));
  const property = fc.property(fc.nat(1_500), anySize, fc.nat(50_000), (total, size, us) => {
    expect(sizesOf(total, size, us + 1).reduce((sum, one) => sum + one, 0)).toBe(total);
  });
  await fc.assert(property, runs);
});

it("sizes packs for three seconds, and smaller ones at both ends", () => {
  const sizes = sizesOf(5_000, "auto", 10_000);
  expect([sizes[0], Math.max(...sizes), sizes.at(-2)]).toEqual([1, 300, 100]);
  expect(Math.max(...sizesOf(50_000, "auto", 100))).toBe(1_000);
  expect(Math.max(...sizesOf(50, "auto", 5_000_000))).toBe(1);
});

/**
 * Runs an array with `auto` on slots that need these times for an item. A pack's first item takes
 * 10 ms longer, as in a runner that has just started.
 */
function sweep(total: number, paces: readonly number[]) {
  const plan = [{ needs: [], items: {}, pack: "auto" }];
  const slots = paces.map((itemUs) => ({ itemUs, freeAtUs: 0, pack: undefined }));
  const [queue, durationsUs] = [[], []];
  let tally = firstTally(total);
  for (let nowUs = 0; tally.succeeded < total;) {
    const active = Object.keys(tally.packs?.active ?? {}).map(() => [0, 0, 0, 0, 0]);
    const progress = { steps: stepCodes.running, tallies: { 0: tally }, active };
    const room =
      openings(
        progress,
        plan,
        () => ({}),
        () => slots.length,
      )[0]?.room ?? 0;
    const cut = { size: "auto", slots: slots.length, room, bytes: 1_000, earlier: new Map() };
    const taken = takePacks(tally, cut);
    queue.push(...taken.packs);
    for (const slot of slots.filter(({ pack }) => !pack).slice(0, queue.length)) {
      const { position, items } = queue.shift();
      const size = decodeCodes(items).length;
      const durationUs = size * slot.itemUs + 10_000;
      slot.pack = { position, items: items.replace(".", "s"), itemUs: durationUs / size };
      slot.freeAtUs = nowUs + durationUs;
      durationsUs.push(durationUs);
    }
    const [first] = slots.filter(({ pack }) => pack).toSorted((a, b) => a.freeAtUs - b.freeAtUs);
    tally = withPackEnd(taken.tally, first.pack.position, { kind: "succeeded", pack: first.pack });
    [nowUs, first.pack] = [first.freeAtUs, undefined];
  }
  const endsUs = slots.map(({ freeAtUs }) => freeAtUs);
  return { durationsUs, spreadUs: Math.max(...endsUs) - Math.min(...endsUs) };
}

it("cuts 8,000 no-ops on six slots into few packs", () => {
  expect(sweep(8_000, Array(6).fill(4_000)).durationsUs.length).toBeLessThanOrEqual(36);
});

it("lets unequal slots finish together, and frees each within seconds", async () => {
  const slowness = fc.array(fc.double({ min: 1, max: 2, noNaN: true }), { minLength: 2 });
  const itemUs = fc.integer({ min: 1_000, max: 200_000 });
  const property = fc.property(fc.nat(5_000), itemUs, slowness, (total, us, factors) => {
    const paces = factors.map((factor) => factor * us);
    const { durationsUs, spreadUs } = sweep(total + 20, paces);
    expect(Math.max(...durationsUs)).toBeLessThan(6_500_000);
    expect(spreadUs).toBeLessThan(3_000_000);
  });
  await fc.assert(property, runs);
});
