/** Goal: a tree is synced while it arrives, one sync at a time, and no failed sync is forgotten. */
import { describe, expect, it } from "vitest";

import { createWriteBehind } from "../../../../../src/adapters/files-disk/data/write-behind.ts";

const much = 2 ** 30;

function begin() {
  const syncs = [];
  const writeBehind = createWriteBehind(() => {
    syncs.push(Promise.withResolvers());
    return syncs.at(-1).promise;
  });
  return { syncs, writeBehind };
}

describe("write-behind", () => {
  it("syncs once much has been written, and not while a sync runs", async () => {
    const { syncs, writeBehind } = begin();
    writeBehind.wrote(20_000);
    expect(syncs).toHaveLength(0);
    writeBehind.wrote(much);
    writeBehind.wrote(much);
    expect(syncs).toHaveLength(1);
    syncs[0].resolve();
    await syncs[0].promise;
    writeBehind.wrote(1);
    expect(syncs).toHaveLength(2);
  });

  it("fails at the end if an earlier sync did, although the last one succeeds", async () => {
    const { syncs, writeBehind } = begin();
    writeBehind.wrote(much);
    syncs[0].reject(Object.assign(new Error("disk"), { code: "EIO" }));
    await syncs[0].promise.catch(() => {});
    const finished = writeBehind.finish();
    syncs[1].resolve();
    await expect(finished).rejects.toMatchObject({ code: "EIO" });
  });
});
