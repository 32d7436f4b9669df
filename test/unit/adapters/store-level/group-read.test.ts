/**
 * Goal: keys that are asked for together are read together, and each asker gets its own.
 * Method: a database that notes its calls, and has each key as its value.
 */
import { expect, it } from "vitest";

import { createGroupRead } from "../../../../src/adapters/store-level/group-read.ts";

it("asks the database once for the keys of one turn", async () => {
  const calls: string[] = [];
  const getMany = async (keys: string[]) => {
    calls.push(keys.join());
    return keys.map((key) => Buffer.from(key));
  };
  const read = createGroupRead({ getMany, get: async (key) => (await getMany([key]))[0] });
  const found = [...(await Promise.all(["a", "b", "a"].map(read))), await read("c")];
  expect(found.map(String)).toEqual(["a", "b", "a", "c"]);
  expect(calls).toEqual(["a,b,a", "c"]);
});
