/**
 * Goal: the list of GPUs says for which task a free card is kept.
 * Method: whole engines in virtual time.
 */
import { expect, it } from "vitest";

import { renderGpus } from "../../../../src/cli/present/gpus.ts";
import { startLab } from "../../../support/kept-room.ts";

it.each([
  [{ gpus: 4 }, 3],
  [{ gpus: 1, seats: 1 }, 1],
  [{ seats: 1 }, 0],
])("a task that needs %o has %d cards kept while it waits", async (resources, count) => {
  const { add, at } = await startLab(["desk", "rabbit"]);
  await add("long", { resources: { gpus: 1, seats: 1 } });
  const { id } = await add("large", { resources });
  const kept = async () =>
    (await at((control) => control.gpus())).gpus.filter(({ keptFor }) => keptFor);
  const cards = await kept();
  expect(cards).toMatchObject(
    Array.from({ length: count }, () => ({ state: "free", keptFor: id })),
  );
  const table = renderGpus(cards, { columns: undefined, colour: false });
  expect(table.split(`kept for ${id.slice(0, 8)}`)).toHaveLength(count + 1);
  await at((control) => control.cancel(id), "rabbit");
  expect(await kept()).toEqual([]);
});
