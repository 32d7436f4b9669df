import { execFileSync } from "node:child_process";

import type { TestProject } from "vitest/node";

import { launcher } from "./cli.ts";
import { startTestCluster } from "./cluster.ts";
import { findProgram } from "./find-program.ts";
import type { TestNode } from "./node.ts";

export interface NodePlace {
  readonly name: string;
  readonly url: string;
  readonly dataDirectory: string;
}

declare module "vitest" {
  interface ProvidedContext {
    webCluster: readonly NodePlace[];
  }
}

/** The headless shell has no browser window to draw, and so needs a third less CPU time. */
export const chromiumProgram = findProgram("chromium-headless-shell")
  ? "chromium-headless-shell"
  : "chromium";
export const chromiumPath = findProgram(chromiumProgram);

export function installWebOn({ dataDirectory }: Pick<TestNode, "dataDirectory">): void {
  execFileSync(launcher, ["web", "install", "--data", dataDirectory]);
}

const names = ["rabbit", "otter", "heron"];

/** Global setup for the browser tests: the cluster that all of their files share. */
export default async function webCluster(project: TestProject): Promise<() => Promise<unknown>> {
  const environment = { BLANKET_LISTEN: "127.0.0.1:0", BLANKET_CONFIG: "/dev/null" };
  Object.assign(process.env, environment);
  const members = names.map((name) => ({ name, args: ["--slots", "4"] }));
  const nodes = chromiumPath === undefined ? [] : await startTestCluster(members);
  const dispose = () => Promise.all(nodes.map((node) => node.dispose()));
  try {
    for (const node of nodes) installWebOn(node);
  } catch (error) {
    await dispose();
    throw error;
  }
  project.provide(
    "webCluster",
    nodes.map(({ url, dataDirectory }, at) => ({ name: names[at] ?? "", url, dataDirectory })),
  );
  return dispose;
}
