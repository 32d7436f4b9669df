/**
 * Goal: a server's work goes on while its two desktops shut down, freeze and lose power.
 * Method: three machines with real systemd go through ten short nights. The jobs write down when
 * they ran, so the verdict does not depend on Blanket's own records.
 */
import { describe, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { allowInhibitor } from "../support/hosts/inhibitor.ts";
import type { SystemdMachine } from "../support/hosts/systemd-machines.ts";
import { useMachines } from "../support/hosts/use-machines.ts";

const tickMs = 5_000;
/** A night outlasts the lease of a `rerun` task. */
const ticksPerNight = 5;
/** The longest delay between two dials, and the dial before it. */
const reconnectMsMax = 25_000;
const waitMsMax = 120_000;
const saying = (pattern: RegExp) => expect.stringMatching(pattern);

/** Each returns the function that brings the machine back. */
const waysOff = {
  async shutdown(machine: SystemdMachine) {
    await machine.shutDown();
    return () => machine.boot();
  },
  freeze: async (machine: SystemdMachine) => machine.freeze(),
  async "power cut"(machine: SystemdMachine) {
    await machine.powerCut();
    return () => machine.boot();
  },
};
const ways = Object.keys(waysOff) as (keyof typeof waysOff)[];
const pairs = ways.flatMap((otter) => ways.map((badger) => [otter, badger] as const));
const nights = [...pairs, ["freeze", "freeze"] as const].map((off, at) => ({ night: at + 1, off }));

describe("a server with two desktops", () => {
  const site = useMachines(["rabbit", "otter", "badger"]);
  const server = () => site().machines[0];
  const desktops = () => site().machines.slice(1);
  const run = (command: string) => server().ada.run(command);
  const output = (command: string) => server().ada.output(command);
  const json = async (command: string) => JSON.parse(await output(`blanket ${command} --json`));
  const nodeOf = async (name: string) =>
    (await json("ls nodes")).find((node) => node.name === name);
  const linesIn = async (file: string) => Number(await output(`wc -l <${file}`));
  let archive: string;

  function untilDesktopsAre(...states: readonly string[]) {
    const areSo = async () =>
      (await json("ls nodes")).every(
        ({ name, state }) => name === "rabbit" || states.includes(state),
      );
    return eventually(`the desktops are ${states.join(" or ")}`, areSo, waitMsMax);
  }

  async function untilLonger(file: string, by: number, from?: number) {
    const goal = (from ?? (await linesIn(file))) + by;
    await eventually(`${file} grows`, async () => (await linesIn(file)) >= goal, waitMsMax);
  }

  test("add names --sleeps at three machines, and gives it to a busy member", async () => {
    await Promise.all(desktops().map(allowInhibitor));
    archive = `--archive ${site().archiveWith("first")}`;
    await output(`blanket add --self --slots 8 ${archive}`);
    expect(await run(`blanket add --sleeps badger ${archive}`)).toMatchObject({
      code: 0,
      out: "badger: badger has joined the cluster, and has run a test task\n",
      err: saying(/^badger may now be off at any time\.$/m),
    });
    expect(await run(`blanket add otter --slots 3 ${archive}`)).toMatchObject({
      code: 0,
      err: expect.not.stringContaining("must be on"),
    });
    expect(await run(`blanket add --no-sleeps badger ${archive}`)).toMatchObject({
      code: 0,
      err: saying(/two of them must be on.*--sleeps/),
    });

    // These records start with three voters.
    await output("touch pinned unpinned items beats; echo 0 | blanket secret set NIGHT");
    for (const [name, flags] of Object.entries({ pinned: "-t node:rabbit", unpinned: "" })) {
      const job = `echo $BLANKET_SCHEDULED_AT $(date +%s%3N) >>~/${name}`;
      await output(`blanket schedule add ${name} '@every ${tickMs / 1_000}s' ${flags} -- '${job}'`);
    }
    await output("blanket schedule add yearly @yearly -- true");

    const { ada } = desktops()[0];
    const script = "touch ~/runs; until [ -e ~/go ]; do sleep 0.2; done; exit 7";
    const id = await output(`blanket run -q -t node:otter -- '${script}'`);
    await eventually("it runs", () => ada.output("ls runs"));
    for (const { name } of desktops()) await output(`blanket add --sleeps ${name} ${archive}`);
    await ada.output("touch go");
    await run(`blanket wait ${id}`);
    expect(await json(`show ${id}`)).toMatchObject({ exitCode: 7 });
    // Otherwise `doctor` reports this failure every night.
    await output(`blanket rm ${id} -y`);
    expect(await output(`blanket add otter ${archive}`)).toMatch(/already in the cluster/);
    expect(await nodeOf("otter")).toMatchObject({ sleeps: true, slots: { total: 3 } });
    expect(await output("blanket run -t node:otter --follow -- uname -n")).toBe("otter");
  });

  test("the server starts an array and a rerun task", async () => {
    const here = "blanket run -t node:rabbit";
    await output(`${here} --array 1-2000 --max-parallel 1 -- 'echo {} >>~/items; sleep 3'`);
    await output(`${here} --on-lost rerun -- 'while echo $$ >>~/beats; do sleep 1; done'`);
    for (const file of ["items", "beats"]) await untilLonger(file, 1);
    expect(await output("blanket ls nodes")).toMatch(/^otter +alive,sleeps /m);
  });

  test.for(nights)("night $night: $off", async ({ night, off }, { annotate }) => {
    const wakers = await Promise.all(desktops().map((desk, at) => waysOff[off[at]](desk)));
    try {
      const ticks = await linesIn("pinned");
      // The server may not have noticed yet.
      await output(`echo ${night} | blanket secret set NIGHT`);
      await untilDesktopsAre("dead", "left");
      await output(`blanket schedule edit yearly '0 0 ${night} 6 *'`);
      expect(await output("blanket ls nodes")).toMatch(/^otter +asleep /m);
      expect(await output("blanket doctor")).toMatch(/No problems found/);
      await output(`BLANKET_BACKUP_PASSPHRASE=frogs blanket backup ${night}.backup`);
      await untilLonger("pinned", ticksPerNight, ticks);
      await Promise.all(["items", "beats"].map((file) => untilLonger(file, 1)));
    } finally {
      await Promise.all(wakers.map(async (wake) => wake()));
    }
    const morning = performance.now();
    await untilDesktopsAre("alive");
    const tookMs = Math.round(performance.now() - morning);
    await annotate(`connected again after ${tookMs} ms`);
    expect(tookMs).toBeLessThan(reconnectMsMax);
  });

  test.for(["pinned", "unpinned"])(
    "the %s schedule ran each tick once, before the next",
    async (name, { annotate }) => {
      await untilLonger(name, 1);
      const logs = await Promise.all(
        site().machines.map(({ ada }) => ada.output(`touch ${name}; cat ${name}`)),
      );
      const lines = logs.map((log) => log.split("\n").filter(Boolean));
      const ticks = lines
        .flat()
        .map((line) => line.split(" "))
        .map(([due, ran]) => ({ dueAt: Date.parse(due), lateMs: Number(ran) - Date.parse(due) }))
        .toSorted((a, b) => a.dueAt - b.dueAt);
      const latestMs = Math.max(...ticks.map(({ lateMs }) => lateMs));
      await annotate(
        `${lines.map(({ length }) => length).join(" + ")} ticks, up to ${latestMs} ms late`,
      );
      expect(ticks.length).toBeGreaterThan(nights.length * ticksPerNight);
      expect(ticks.slice(1).filter(({ dueAt }, at) => dueAt - ticks[at].dueAt !== tickMs)).toEqual(
        [],
      );
      expect(ticks.filter(({ lateMs }) => lateMs >= tickMs)).toEqual([]);
    },
  );

  test("the rerun task was never restarted, and each item ran once", async () => {
    expect(await output("sort -u beats | wc -l")).toBe("1");
    const items = (await output("cat items")).split("\n").map(Number);
    expect(items).toEqual(items.map((_item, at) => at + 1));
  });

  test("add, upgrade and its rollback work at night, and skip the desktops", async () => {
    await Promise.all(desktops().map((desk) => desk.shutDown()));
    await untilDesktopsAre("dead", "left");
    expect(await output(`blanket add --self --slots 9 ${archive}`)).toMatch(/was restarted/);
    const upgrade = `blanket upgrade -y --watch 0s --archive ${site().archiveWith("next")}`;
    const skipped = { code: 0, err: saying(/otter: skipped: it is asleep; repeat this command/) };
    expect(await run(`${upgrade} --dry-run`)).toMatchObject(skipped);
    expect(await run(upgrade)).toMatchObject({ ...skipped, out: saying(/rabbit runs \S+-next/) });
    expect(await output("blanket doctor")).toMatch(/No problems found/);

    const [otter] = desktops();
    const untilOtterIs = (state: string) =>
      eventually(
        `otter is ${state}`,
        async () => (await nodeOf("otter")).state === state,
        waitMsMax,
      );
    await otter.boot();
    await untilOtterIs("alive");
    expect(await output(upgrade)).toMatch(/otter runs \S+-next/);
    await otter.shutDown();
    await untilOtterIs("left");
    const back = await run("blanket upgrade --rollback -y --watch 0s");
    expect(back).toMatchObject({ ...skipped, out: saying(/rabbit runs \S+-first/) });
    await otter.boot();
    await untilOtterIs("alive");
  });
});
