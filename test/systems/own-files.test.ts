/**
 * Goal: a person's task finds their own files on machines that share no disk.
 * Method: two machines with real systemd and accounts.
 */
import { beforeAll, expect, test } from "vitest";

import { createLab, printedLines } from "../support/hosts/lab.ts";
import { useMachines } from "../support/hosts/use-machines.ts";

const site = useMachines(["rabbit", "otter"]);

beforeAll(async () => {
  const [rabbit] = site().machines;
  await createLab(site().machines);
  for (const line of printedLines("Accounts", site().archiveWith("first")))
    await rabbit.root.output(line);
}, 400_000);

test("--here -d does not run the old checkout of another machine", async () => {
  const [here, there] = site().machines.map((machine) => machine.login("bea"));
  await here.output("mkdir proj; echo 'echo new; sleep 1' >proj/t.sh");
  await there.output("mkdir proj; echo 'echo old; sleep 1' >proj/t.sh");
  const run = (flags: string) =>
    here.run(`cd proj; blanket run --here -d --follow ${flags} -- 'sh t.sh $BLANKET_ITEM'`);

  for (const node of ["", "-u ssh://bea@otter"]) {
    const { out, err } = await run(`--array 1-6 ${node}`);
    expect(out.match(/new|old/g), err).toEqual(Array(6).fill("new"));
    const attached = await here.run(`cd proj; blanket run --here ${node} -- sh t.sh`);
    expect(attached.out, attached.err).toBe("new\n");
  }
  const named = await run("-t node:otter");
  expect(named).toMatchObject({ code: 2, out: "" });
  expect(named.err).toContain("/home/bea/proj is a different directory on otter");
  expect((await run("-t node:otter --cwd /home/bea/proj")).out).toBe("old\n");
});

test("a task avoids a machine that its person has never logged in to", async () => {
  const [rabbit, otter] = site().machines;
  await otter.root.output("rm -r /home/cal");
  const command = "mkdir -p ~/.cache/{} && sleep 1 && echo on $BLANKET_NODE";
  const out = await rabbit.login("cal").output(`blanket run --array 1-6 --follow -- '${command}'`);
  expect(out.match(/on \w+/g)).toEqual(Array(6).fill("on rabbit"));
});

test("--here -d waits while its machine's service is stopped", async () => {
  const [rabbit, otter] = site().machines;
  const [here, there] = [rabbit.login("bea"), otter.login("bea")];
  await there.output("cd proj; blanket run --here -d --name later --in 1h -- sh t.sh");
  await otter.root.output("systemctl stop blanket");
  await here.output("blanket edit later --in 0s");
  const why = () => here.output("blanket why later");
  await expect.poll(why, { timeout: 30_000 }).toContain("does not share the directory");
  await otter.root.output("systemctl start blanket");
  expect(await here.output("blanket wait later >&2; blanket logs later")).toBe("old");
});
