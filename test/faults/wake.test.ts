/**
 * Goal: a desktop that is off wakes for its work, and stays awake for it, as docs/wake.md says.
 * Method: two machines with real systemd, logind and polkit. A listener on their bridge plays the
 * network card, and a script stands in for nvidia-smi.
 */
import { afterAll, beforeAll, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { allowInhibitor } from "../support/hosts/inhibitor.ts";
import { startNetworkCard } from "../support/hosts/network-card.ts";
import { useMachines } from "../support/hosts/use-machines.ts";
import { writeNvidiaSmi } from "../support/nvidia-smi.ts";

const site = useMachines(["rabbit", "otter"]);
const waitMs = 120_000;
const desktop = () => site().machines[1];
const run = (command: string) => site().machines[0].ada.run(command);
const output = (command: string) => site().machines[0].ada.output(command);
const json = async (command: string) => JSON.parse(await output(`blanket ${command} --json`));
const otter = async () => (await json("ls nodes")).find(({ name }) => name === "otter");
const doctor = async () => (await run("blanket doctor")).out.replaceAll(/\s+/g, " ");
const inhibitors = () => desktop().root.output("systemd-inhibit --list --no-legend --no-pager");
const untilAsleep = () =>
  eventually(
    "otter is asleep",
    async () => ["dead", "left"].includes((await otter()).state),
    waitMs,
  );

/** A node also takes the inhibitor for a moment when it starts. */
async function untilInhibiting(id: string): Promise<void> {
  await eventually("it runs", async () => (await json(`show ${id}`)).state === "RUNNING", waitMs);
  await eventually("it inhibits", async () => (await inhibitors()).includes("Blanket"));
}

let card: Awaited<ReturnType<typeof startNetworkCard>>;
let archive: string;
let nightly: string;
beforeAll(async () => {
  card = await startNetworkCard(site(), desktop());
  archive = `--archive ${site().archiveWith("first")}`;
  writeNvidiaSmi(site().archives, { cards: [{}] });
  await desktop().root.output("install /mnt/archives/nvidia-smi /usr/bin");
  await output(`blanket add --self ${archive}`);
});
afterAll(() => card?.stop());

test("add refuses a machine without a wired interface, and otherwise announces it", async () => {
  const add = `blanket add --sleeps --wake-on-lan otter ${archive}`;
  await desktop().root.output("mount -t tmpfs none /sys/class/net");
  const refused = await run(add);
  expect(refused.code).toBe(1);
  expect(refused.out + refused.err).toContain("no wired interface");
  await desktop().root.output("umount /sys/class/net");
  await output(add);
  await eventually("rabbit can wake it", async () => (await otter()).wakeOnLan.sender);
  expect((await otter()).wakeOnLan).toEqual({
    interfaces: [{ mac: card.mac, cidr: "10.77.0.2/24" }],
    state: "ready",
    sender: "rabbit",
    pausedUntil: null,
  });
});

test("doctor names logind's refusal, until the manual's rule allows it", async () => {
  await eventually("doctor warns", async () => (await doctor()).includes("for the user ada"));
  expect(await doctor()).toContain("org.freedesktop.login1.inhibit-block-sleep");
  expect(await doctor()).toContain("/etc/polkit-1/rules.d/50-blanket.rules");
  await allowInhibitor(desktop());
  await eventually("it is allowed", async () => !(await doctor()).includes("inhibit"), waitMs);
});

test("a nightly GPU job wakes the desktop, which inhibits sleep only during the job", async () => {
  await desktop().shutDown();
  await untilAsleep();
  expect(card.packets).toEqual([]);
  const booted = card.arm(async () => {
    expect(await output("blanket ls nodes")).toMatch(/otter +waking/);
    nightly = await output("blanket ps -q --states WAITING");
    expect(await output(`blanket why ${nightly}`)).toContain("waking otter");
    await desktop().boot();
  });
  const at = await output("date -u -d '+20 seconds' '+%-S %-M %-H'");
  const job = "echo model > model.bin; until [ -e ~/go ]; do sleep 0.2; done; echo trained";
  await output(`blanket schedule add nightly '${at} * * *' --catch-up none --gpus 1 -- '${job}'`);
  await booted;
  await untilInhibiting(nightly);
  expect(await inhibitors()).toMatch(/^Blanket .* sleep +A task is running +block$/);
  await desktop().ada.output("touch go");
  await output(`blanket wait ${nightly}`);
  await eventually("it may sleep", async () => !(await inhibitors()).includes("Blanket"));
  expect(new Set(card.packets)).toEqual(new Set(["magic"]));
});

test("logs works while it is suspended, and get wakes it for a restricted token", async () => {
  const token = await output("blanket token create --name fetcher --scope submit --max-priority 0");
  const resume = desktop().freeze();
  await untilAsleep();
  const sent = card.packets.length;
  expect(await output(`blanket logs ${nightly}`)).toBe("trained");
  expect(card.packets).toHaveLength(sent);
  const resumed = card.arm(resume);
  expect(await run(`BLANKET_TOKEN=${token} blanket get ${nightly} out`)).toMatchObject({
    code: 0,
    err: expect.stringContaining("otter is asleep; waking it"),
  });
  await resumed;
  expect(await output("cat out/model.bin")).toBe("model");
});

test("uncordon wakes a machine that was cordoned and went off", async () => {
  await output("blanket cordon otter");
  const resume = desktop().freeze();
  await untilAsleep();
  const resumed = card.arm(resume);
  expect(await output("blanket uncordon otter")).toBe("otter is accepting tasks again");
  await resumed;
});

test("its owner can shut it down during a task, and an array wakes it again", async () => {
  await untilInhibiting((await json("run --gpus 1 'sleep 600'")).id);
  await desktop().shutDown();
  await untilAsleep();
  const booted = card.arm(() => desktop().boot());
  const printed = await output("blanket run -q --array 1-2 --gpus 1 --follow -- uname -n");
  await booted;
  expect(printed.match(/otter/g)).toHaveLength(2);
});
