import { appendFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { onTestFinished } from "vitest";

import { launcher } from "../support/cli.ts";
import { startHostCluster } from "../support/hosts/host-cluster.ts";
import type { Host } from "../support/hosts/network.ts";
import { writeNvidiaSmi } from "../support/nvidia-smi.ts";
import { openTerminal, pageText } from "../support/printed-commands.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { testTool } from "../support/test-tools.ts";

export const page = "docs/train.md";

const names = ["rabbit", "otter", "badger"] as const;

export type Lab = Awaited<ReturnType<typeof startLab>>;

/** Nodes with two pretend GPUs each, and a shell among the guide's scripts. badger only votes. */
export async function startLab() {
  const root = await tempDirectory();
  for (const folder of [...names, "bin", "project"]) mkdirSync(join(root, folder));
  writeNvidiaSmi(join(root, "bin"), { cards: [{}, {}] });
  const frameworks = join(await testTool("training"), "env/bin");
  const path = [join(root, "bin"), frameworks, dirname(launcher), process.env["PATH"]].join(":");

  const cluster = await startHostCluster(names, ["--slots", "4"], (host) => ({
    program: [...enter(host, root), "env", "-u", "PYTHONUNBUFFERED", `PATH=${path}`, launcher],
    dataDirectory: join(root, host.name),
  }));
  onTestFinished(cluster.dispose);

  const [node] = cluster.nodes;
  const cwd = join(root, "project");
  const brake = join(root, "brake");
  writeScripts(cwd, brake);
  const env = { HOME: root, PATH: path, BLANKET_URL: node.url };
  const shell = openTerminal({ cwd, env, enter: enter(cluster.hosts[0], root) });
  await shell.run("blanket cordon badger");
  const online = { ...process.env, PATH: path, HF_HOME: join(root, ".cache/huggingface") };
  return {
    root,
    node,
    shell,
    /** Runs `hf download` on the real machine, into the shell's cache. Returns what it prints. */
    download: async (line: string) => (await openTerminal({ cwd, env: online }).run(line)).trim(),
    /** Makes the training last for minutes, so that a test can interrupt it. */
    slowDown: () => writeFileSync(brake, ""),
    speedUp: () => rmSync(brake),
  };
}

/** The host resolves its own name as Debian does, and cannot see the others' data directories. */
function enter(host: Host, root: string): readonly string[] {
  const hostsFile = join(root, `${host.name}.hosts`);
  writeFileSync(hostsFile, `127.0.0.1 localhost\n127.0.1.1 ${host.name}\n`);
  const others = names.filter((name) => name !== host.name);
  const mounts = `mount --bind "${hostsFile}" /etc/hosts
    for name in ${others.join(" ")}; do mount -t tmpfs -o ro none "${root}/$name"; done
    exec "$@"`;
  return ["nsenter", ...host.enter, "unshare", "--mount", "sh", "-ec", mounts, "sh"];
}

function writeScripts(directory: string, brake: string): void {
  for (const [, name = "", text = ""] of pageText(page).matchAll(/^```\w+\n# (\S+)\n([^]*?)^```/gm))
    writeFileSync(join(directory, name), text);
  const slowDataset = `
import os, time

class Slow(list):
    def __getitem__(self, index):
        if os.path.exists("${brake}"):
            time.sleep(0.15)
        return super().__getitem__(index)

dataset = Slow(dataset)
`;
  appendFileSync(join(directory, "model.py"), slowDataset);
}
