import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { type BenchNode, inDirectory, launcher, startNode } from "../bench-node.ts";
import { timed } from "../command.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { connect, type Connection } from "../keep-alive.ts";
import { seedFinished } from "../seed.ts";
import { median } from "../statistics.ts";
import { submitMany, untilSucceeded } from "../submit-many.ts";

const person = "bench-person";

/** Runs this many tasks, and returns the time in milliseconds. */
type RunMany = (tasks: number) => Promise<number>;

const lacking = () => (process.getuid?.() === 0 ? undefined : "it needs root");

export const asPerson: Figure = {
  id: "as-person",
  title: "No-op tasks with accounts and with task_user alone, 2 slots",
  lacking,
  measure: (context) =>
    withSubmitter(undefined, (shared) =>
      withSubmitter(person, (own) => measure(context, shared, own)),
    ),
};

async function measure(
  { quick, say }: BenchContext,
  shared: RunMany,
  own: RunMany,
): Promise<readonly Row[]> {
  const tasks = quick ? 100 : 500;
  const rounds = [];
  for (const warmUp of [shared, own]) await warmUp(tasks);
  while (rounds.length < (quick ? 2 : 11)) {
    const round = { sharedMs: await shared(tasks), ownMs: await own(tasks) };
    rounds.push(round);
    say(JSON.stringify(round));
  }
  const rate = (times: readonly number[]) => (1_000 * tasks) / median(times);
  const ratio = median(rounds.map(({ sharedMs, ownMs }) => ownMs / sharedMs));
  return [
    { what: "as task_user", value: rate(rounds.map(({ sharedMs }) => sharedMs)), unit: "/s" },
    { what: "as a person", value: rate(rounds.map(({ ownMs }) => ownMs)), unit: "/s" },
    { what: "time as a person / as task_user", value: ratio, unit: "×", budget: { atMost: 1.15 } },
  ];
}

function withSubmitter<T>(
  account: string | undefined,
  act: (run: RunMany) => Promise<T>,
): Promise<T> {
  return inDirectory((directory) =>
    withRootNode(directory, account, (node, token) => {
      let done = 0;
      return act((tasks) =>
        timed(async () => {
          await submitMany({ ...node, token }, tasks, 8);
          done += tasks;
          await untilSucceeded(node, done);
        }),
      );
    }),
  );
}

export const privateLists: Figure = {
  id: "private-lists",
  title: "Listing 100,000 tasks of others, with accounts and with task_user alone",
  lacking,
  measure({ quick }) {
    const tasks = quick ? 2_000 : 100_000;
    return withReader(undefined, tasks, (shared) =>
      withReader(person, tasks, (own) => compareLists(shared(), own(), quick ? 3 : 201)),
    );
  },
};

async function compareLists(shared: Connection, own: Connection, rounds: number): Promise<Row[]> {
  const rows: Row[] = [];
  for (const query of ["limit=50", "limit=1000", "mine=true"]) {
    const timeOf = (reader: Connection) => timed(() => reader.ask("GET", `/task/?${query}`));
    const ratios: number[] = [];
    while (ratios.length < rounds) ratios.push((await timeOf(own)) / (await timeOf(shared)));
    const what = `${query}: time with accounts / without`;
    rows.push({ what, value: median(ratios), unit: "×", budget: { atMost: 1.2 } });
  }
  for (const reader of [shared, own]) reader.close();
  return rows;
}

/** The tasks are root's, so each of them is private to a reader with an account. */
function withReader<T>(
  account: string | undefined,
  tasks: number,
  act: (open: () => Connection) => Promise<T>,
): Promise<T> {
  return inDirectory(async (directory) => {
    await withRootNode(directory, account, async (node) => {
      await submitMany(node, 1, 1);
      await untilSucceeded(node, 1);
    });
    await seedFinished(join(directory, "data", "store"), tasks);
    return withRootNode(directory, account, (node, token) => act(() => connect(node.url, token)));
  });
}

async function withRootNode<T>(
  directory: string,
  account: string | undefined,
  act: (node: BenchNode, token: string) => Promise<T>,
): Promise<T> {
  const node = await startRootNode(directory, account ? `accounts = ["${account}"]` : "");
  const admin = connect(node.url);
  try {
    const made = await admin.ask("POST", "/token/", JSON.stringify({ scope: "submit", account }));
    return await act(node, (JSON.parse(made.toString()) as { token: string }).token);
  } finally {
    admin.close();
    await node.stop();
  }
}

/** The person exists only in the node's own mount namespace. */
function startRootNode(directory: string, setting: string): Promise<BenchNode> {
  const config = join(directory, "config.toml");
  writeFileSync(config, `task_user = "nobody"\n${setting}`);
  const users = `${readFileSync("/etc/passwd", "utf8")}${person}:x:25000:25000::/:/bin/sh\n`;
  writeFileSync(join(directory, "passwd"), users);
  const wrapper = `#!/bin/sh
exec unshare --mount sh -c 'mount --bind passwd /etc/passwd && exec "$0" "$@"' "${launcher}" "$@"`;
  mkdirSync(join(directory, "bin"), { recursive: true });
  writeFileSync(join(directory, "bin/blanket"), wrapper, { mode: 0o755 });
  chmodSync(directory, 0o755);
  return startNode(directory, 2, ["--config", config], directory);
}
