/**
 * Goal: any `[resources]` table is either read as whole numbers or refused with its key, and a
 * ledger never hands out more than there is.
 * Method: fast-check. BLANKET_RUNS says how many cases are tried.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { readGpuKeys } from "../../src/core/resources/gpu-options.ts";
import { createLedger, type Reservation } from "../../src/core/resources/ledger.ts";
import { readResources } from "../../src/core/resources/parse-resources.ts";
import { toResourcesView } from "../../src/core/resources/resources.ts";
import { fitOf, toRoomView } from "../../src/core/resources/room.ts";
import { sizeInput } from "../../src/present/resource-input.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 300) };
const names = fc.constantFrom("cpus", "memory", "gpus", "pids", "tpus", "constructor", "__proto__");
const amounts = fc.oneof(
  fc.anything({ maxDepth: 1 }),
  fc.integer({ min: -5, max: 20_000 }).map((millicores) => millicores / 1_000),
  fc.stringMatching(/^-?\d{0,4}(\.\d{0,4})? ?(|G|GB|MiB|m|e3)$/),
);

it("reads or refuses every key, and reads its own view back", async () => {
  await fc.assert(
    fc.property(fc.dictionary(fc.oneof(names, fc.string()), amounts, { maxKeys: 4 }), (table) => {
      const refused: string[] = [];
      const read = readResources(table, "task", (key) => refused.push(key));
      expect(Object.keys(toResourcesView(read)).length + refused.length).toBe(
        Object.keys(table).length,
      );
      expect(Object.values(read).every((each) => Number.isSafeInteger(each) && each > 0)).toBe(
        true,
      );
      expect(readResources(toResourcesView(read), "task", expect.unreachable)).toEqual(read);
    }),
    runs,
  );
});

it("starts a share exactly if one GPU has room for it, and overfills none", async () => {
  const share = fc.oneof(fc.integer({ min: 10, max: 999 }), fc.constantFrom(100, 500, 1_000));
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(fc.record({ share }), fc.nat(5)), { size: "medium" }),
      (steps) => {
        const ledger = createLedger({ amounts: { gpus: 2 }, gpus: ["a", "b"] });
        const taken: { share: number; reserved: Reservation }[] = [];
        const loadOf = (gpu: string) =>
          taken.reduce(
            (sum, each) => sum + (each.reserved.gpus?.join() === gpu ? each.share : 0),
            0,
          );
        for (const step of steps) {
          if (typeof step === "number") {
            ledger.giveBack(taken.splice(step, 1)[0]?.reserved);
            continue;
          }
          const needed = readResources({ gpus: step.share / 1_000 }, "task", expect.unreachable);
          const hasRoom = Math.min(loadOf("a"), loadOf("b")) + step.share <= 1_000;
          expect(fitOf({ resources: needed }, ledger.room())).toBe(hasRoom ? "now" : "later");
          if (hasRoom) taken.push({ ...step, reserved: ledger.plan({ resources: needed }) });
          ledger.take(taken.at(-1)?.reserved);
          expect(Math.max(loadOf("a"), loadOf("b"))).toBeLessThanOrEqual(1_000);
          const gpus = taken.reduce((sum, each) => sum + each.share, 0) / 1_000;
          expect(toRoomView(ledger.room()).used).toEqual({ gpus });
        }
      },
    ),
    runs,
  );
});

it("never reserves more than the capacity, or one GPU twice", async () => {
  const need = fc.record({ cpus: fc.integer({ min: 1, max: 5 }), gpus: fc.nat(3) });
  await fc.assert(
    fc.property(fc.array(fc.oneof(need, fc.nat(3)), { maxLength: 40 }), (steps) => {
      const ledger = createLedger({ amounts: { cpus: 8, gpus: 3 }, gpus: ["a", "b", "c"] });
      const taken: Reservation[] = [];
      for (const step of steps) {
        if (typeof step === "number") ledger.giveBack(taken.splice(step, 1)[0]);
        else if (fitOf({ resources: step }, ledger.room()) === "now")
          taken.push(ledger.plan({ resources: step }));
        for (const each of taken) ledger.take(each);
        const gpus = taken.flatMap((each) => each.gpus ?? []);
        expect(new Set(gpus).size).toBe(ledger.room().used["gpus"] ?? 0);
        expect(taken.reduce((sum, each) => sum + (each.amounts["cpus"] ?? 0), 0)).toBeLessThan(9);
      }
    }),
    runs,
  );
});

it("reads or refuses each GPU key, and reads what a form shows of it back", async () => {
  const models = fc.oneof(fc.string(), fc.array(fc.string()), fc.anything({ maxDepth: 1 }));
  await fc.assert(
    fc.property(amounts, models, (size, model) => {
      const refused: string[] = [];
      const file = { gpu_memory: size ?? "", gpu_model: model ?? "" };
      const read = readGpuKeys(file, (key) => refused.push(key));
      expect(Object.keys(read).length + refused.length).toBe(2);
      const { gpuMemory, gpuModel } = read;
      const shown = {
        gpu_memory: gpuMemory && sizeInput(gpuMemory),
        gpu_model: gpuModel?.join(", "),
      };
      expect(readGpuKeys(shown)).toEqual(read);
    }),
    runs,
  );
});
