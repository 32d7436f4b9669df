import { eventually } from "../../../test/support/eventually.ts";
import { canUnshare } from "../../../test/support/hosts/can-unshare.ts";
import { canMakeCgroups, startMachines } from "../../../test/support/hosts/systemd-machines.ts";
import { inDirectory } from "../bench-node.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";

const hosts = ["otter", "badger"] as const;

export const machines: Figure = {
  id: "machines",
  title: "Adding and upgrading two idle machines with systemd, as user services",
  lacking: () =>
    canUnshare() && canMakeCgroups()
      ? undefined
      : "namespaces and cgroups need root, and most containers forbid them.",
  measure: (context) => inDirectory((directory) => measure(directory, context)),
};

async function measure(directory: string, { say }: BenchContext): Promise<readonly Row[]> {
  const site = await startMachines(directory, ["rabbit", ...hosts]);
  const [{ ada }] = site.machines;

  async function secondsOf(verb: string, ...flags: readonly string[]): Promise<number> {
    const command = ["blanket", verb, ...hosts, ...flags].join(" ");
    say(command);
    const startedAt = performance.now();
    await ada.output(command);
    return (performance.now() - startedAt) / 1_000;
  }

  async function upgradeSeconds(build: string, ...flags: readonly string[]): Promise<number> {
    const archive = site.archiveWith(build);
    return (await secondsOf("upgrade", "--archive", archive, ...flags)) / hosts.length;
  }

  try {
    ada.start("blanket node", { terminal: true });
    await eventually("rabbit serves", () => ada.output("blanket token"));
    const added = await secondsOf("add");
    const watched = await upgradeSeconds("watched");
    const unwatched = await upgradeSeconds("unwatched", "--watch", "0s");
    return [
      {
        what: "add, both machines",
        value: added,
        unit: "s",
        budget: { atMost: 30 },
        note: "includes packing the checkout",
      },
      { what: "upgrade, for each host", value: watched, unit: "s", note: "uncompressed archive" },
      {
        what: "of that, watching",
        value: watched - unwatched,
        unit: "s",
        budget: { atMost: 30 },
        note: "compared with --watch 0s",
      },
    ];
  } finally {
    await site.dispose();
  }
}
