/**
 * Goal: `add` installs services that systemd runs, and `upgrade` restarts them under running tasks.
 * Method: release archives, a system service and a user service, on machines with real systemd.
 */
import { describe, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { useMachines } from "../support/hosts/use-machines.ts";

const services = [
  { kind: "system", user: "root", target: "root@otter --system", prefix: "/opt/blanket" },
  { kind: "user", user: "ada", target: "otter", prefix: ".local/lib/blanket" },
] as const;

describe.for(services)("a $kind service", ({ kind, user, target, prefix }) => {
  const site = useMachines(["rabbit", "otter"]);

  test("is installed, upgraded, rolled back and removed", async () => {
    const { machines, archiveWith } = site();
    const [rabbit, otter] = machines;
    const blanket = (words: string) => rabbit.ada.run(`blanket ${words} 2>&1`);
    const unitState = async (query: string) =>
      (await otter[user].run(`systemctl --${kind} ${query} blanket`)).out.trim();
    const version = () => otter[user].output(`readlink ${prefix}/current`);
    rabbit.ada.start("blanket node", { terminal: true });
    await eventually("rabbit serves", () => rabbit.ada.output("blanket token"));

    const added = await blanket(`add ${target} --archive ${archiveWith("first")}`);
    expect(added).toMatchObject(ending(0, /otter has joined the cluster, and has run a test task/));
    expect(await unitState("is-enabled")).toBe("enabled");
    expect(await unitState("is-active")).toBe("active");

    const script = "until [ -e /run/go ]; do sleep 0.2; done; exit 7";
    const id = await rabbit.ada.output(`blanket run -q -t node:otter -- '${script}'`);
    await eventually("it runs", async () => (await blanket(`show ${id}`)).out.includes("RUNNING"));

    const upgraded = await blanket(`upgrade ${target} --archive ${archiveWith("next")}`);
    expect(upgraded).toMatchObject(ending(0, /otter runs \S+-next/));

    const broken = archiveWith("broken", 'throw new Error("a bad build");');
    const failed = await blanket(`upgrade ${target} --archive ${broken}`);
    expect(failed).toMatchObject(ending(1, /did not start.*back on \S+-next\./));
    // ada cannot read the journal.
    if (user === "root") expect(failed.out).toContain("a bad build");
    expect(await version()).toMatch(/-next$/);
    expect(await unitState("is-active")).toBe("active");

    await otter.root.output("touch /run/go");
    expect((await blanket(`wait ${id}`)).out).toMatch(/on otter .*exit 7/);

    const removed = await blanket(`uninstall ${target} --purge -y`);
    expect(removed).toMatchObject(ending(0, /otter is uninstalled/));
    expect(await unitState("is-active")).toBe("inactive");
    expect(added.out + upgraded.out + failed.out + removed.out).not.toContain("detached");
  });
});

function ending(code: number, output: RegExp) {
  return { code, out: expect.stringMatching(output) };
}
