/**
 * Goal: a large file crosses the network no more often than needed, and survives cuts and damage.
 * Method: three real nodes. Tasks are submitted to rabbit.
 * @module-tag smoke
 */
import { existsSync, rmSync } from "node:fs";

import { afterAll, beforeAll, expect, it } from "vitest";

import { startTestCluster } from "../support/cluster.ts";
import { startCuttingProxy } from "../support/cutting-proxy.ts";
import { eventually } from "../support/eventually.ts";
import {
  beginUpload,
  blobPath,
  changeInPlace,
  mib,
  randomContent,
  sha256Of,
} from "../support/large-files.ts";
import type { TestNode } from "../support/node.ts";
import { createProject } from "../support/project.ts";

let rabbit: TestNode, otter: TestNode, badger: TestNode;

beforeAll(async () => {
  [rabbit, otter, badger] = await startTestCluster([
    { name: "rabbit" },
    { name: "otter" },
    { name: "badger" },
  ]);
});
afterAll(() => Promise.all([rabbit, otter, badger].map((node) => node?.dispose())));

async function largeProject(url = rabbit.url) {
  const content = randomContent();
  const project = await createProject(url, { big: content.bytes });
  return {
    ...project,
    ...content,
    holders: () =>
      Object.entries({ rabbit, otter, badger })
        .filter(([, node]) => existsSync(blobPath(node, content.sha256)))
        .map(([name]) => name),
    /** Runs a task that checks the file, and returns the name of its node. */
    async runOn(tag: string): Promise<string> {
      const command = `sha256sum big | grep ${content.sha256}`;
      const { out } = await project.blanket(`run -t ${tag} -f big --wait --json`, command);
      return JSON.parse(out).node;
    },
  };
}

it.each(["otter", "badger"])("copies a file only to %s, which runs its task", async (name) => {
  const { runOn, holders } = await largeProject();
  await runOn(`node:${name}`);
  expect(holders()).toEqual(["rabbit", name]);
});

it("stores a file on a quorum if its task runs where it was submitted", async () => {
  const { runOn, holders } = await largeProject();
  await runOn("node:rabbit");
  expect(holders()).toEqual(["rabbit", expect.any(String)]);
});

it("fetches a damaged copy again, on the runner and on the node that is called", async () => {
  const { runOn, sha256 } = await largeProject();
  await runOn("node:otter");
  for (const [name, node] of Object.entries({ otter, rabbit })) {
    await changeInPlace(blobPath(node, sha256));
    await runOn(`node:${name}`);
    expect(sha256Of(blobPath(node, sha256))).toBe(sha256);
  }
});

it("asks for the file again if every copy is damaged", async () => {
  const { runOn, sha256 } = await largeProject();
  await runOn("node:otter");
  for (const node of [rabbit, otter]) await changeInPlace(blobPath(node, sha256));
  expect(await runOn("node:otter")).toBe("otter");
});

it("continues an upload and downloads after the connection is cut", async () => {
  const proxy = await startCuttingProxy(rabbit);
  const { at, sha256, blanket } = await largeProject(proxy.url);
  async function withCut(direction: "up" | "down", words: string, command?: string) {
    proxy.take();
    void proxy.cutAfter(direction, 6 * mib);
    const { out, err } = await blanket(words, command);
    expect(err).toContain("broke off");
    // A transfer that started again would take 15 MiB.
    expect(proxy.take()[direction]).toBeLessThan(14 * mib);
    return out.trim();
  }
  const id = await withCut("up", "run -q -t node:otter -f big --wait", "mv big result");
  await withCut("down", `get ${id} out`);
  await withCut("down", `get ${id} --file result`);
  expect([sha256Of(at("out/result")), sha256Of(at("result"))]).toEqual([sha256, sha256]);
});

it("shows in `why` how much of its files a task's node has fetched", async () => {
  const project = await largeProject();
  const { sha256, blanket } = project;
  const id = (await blanket("run -q -t node:otter -f big --in 1h", "true")).out.trim();
  // The only copy is then one that is still arriving, which holds the transfer at a known byte.
  for (const node of [rabbit, otter, badger]) rmSync(blobPath(node, sha256), { force: true });
  const upload = beginUpload(rabbit.url, project, 4 * mib);
  await eventually("the beginning arrives", async () => {
    const response = await rabbit.request("POST", "/blob/missing", { blobs: [sha256] });
    return (await response.json()).received[sha256] === 4 * mib;
  });
  await blanket(`edit ${id} --in 0s`);
  const { transfer } = await eventually("otter fetches the beginning", async () => {
    const why = await (await badger.request("GET", `/task/${id}/why`)).json();
    return why.transfer?.receivedBytes === 4 * mib && why;
  });
  expect(transfer).toEqual({ receivedBytes: 4 * mib, totalBytes: 9 * mib });
  expect((await blanket(`why ${id}`)).out).toMatch(/otter is fetching its files: 4.* of 9/);
  upload.finish();
  await rabbit.reaches(id, "SUCCESS");
});
