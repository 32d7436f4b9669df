/**
 * Goal: docs/sharing.md leads through a conversion, into the web UI, and past a student's last day.
 * Method: its commands run in that order on machines with real systemd and sshd. `laptop` has no
 * node, and Chromium uses its network.
 */
import { expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { launchBrowser } from "../support/hosts/browser.ts";
import { printedLines, sectionOf } from "../support/hosts/lab.ts";
import { addStudents, labConfig, untilReady } from "../support/hosts/student-lab.ts";
import { useMachines } from "../support/hosts/use-machines.ts";
import { needs } from "../support/needs.ts";
import { chromiumProgram } from "../support/web-cluster.ts";

needs(chromiumProgram, "curl");
const site = useMachines(["rabbit", "otter", "laptop"]);

const waitMs = 60_000;
const addSchedule = "blanket schedule add nightly @yearly -- id -un";
const runSchedule = "blanket schedule run nightly --wait >&2 && blanket logs nightly";

/** The commands in a section's numbered list. */
function checklist(heading: string): readonly string[] {
  const [list] = /^1\. [^]*?\n\n/m.exec(sectionOf(heading));
  return list.match(/(?<=`)(?:blanket|gpasswd) [^`]+/g);
}

test("after a conversion, a student's schedule runs as her", async () => {
  const [rabbit, otter] = site().machines;
  const { root, ada } = rabbit;
  const archive = site().archiveWith("first");
  await addStudents([rabbit, otter]);
  await root.output(`blanket add --new --system --archive ${archive} root@rabbit root@otter`);
  const token = await root.output(
    "blanket token create --scope submit --name ada-laptop --user ada --own",
  );
  for (const machine of [rabbit, otter])
    await machine.ada.output(`echo ${token} | blanket login http://127.0.0.1:8773`);
  await ada.output(`${addSchedule} && blanket run -t nowhere -- true`);
  expect(await ada.output(runSchedule)).toBe("blanket");

  for (const line of printedLines("Convert a cluster", archive)) await root.output(line);
  expect((await ada.run("blanket run --here -- true")).err).toContain("context use local");
  expect((await ada.run(`BLANKET_CONTEXT=local ${addSchedule}`)).err).toMatch(/admin.*schedule rm/);

  for (const line of checklist("Convert a cluster")) await root.output(line);
  expect((await ada.run("blanket ps")).err).toContain("context use local");
  await ada.output("blanket context use local");
  await otter.ada.output("blanket login ssh://ada@rabbit");
  for (const machine of [rabbit, otter])
    expect(await machine.ada.output("blanket whoami")).toMatch(/^account +ada$/m);
  await ada.output(addSchedule);
  expect(await ada.output(runSchedule)).toBe("ada");
  expect(await root.output("blanket ps -q -s queued")).toBe("");
});

test("she opens the web UI through a tunnel, and with a link", async () => {
  const [rabbit, otter, laptop] = site().machines;
  const [tunnel, getLink] = sectionOf("Open the web UI").match(/^ssh .*/gm);
  await rabbit.root.output("blanket web install");
  const run = "blanket run -q --wait -- 'echo log-of-$USER'";
  const own = await rabbit.ada.output(run);
  const bens = await rabbit.login("ben").output(run);
  const page = await (await launchBrowser(laptop, rabbit)).newPage();
  async function expectAda(base: string) {
    await page.goto(`${base}/ui/tasks/${own}`);
    await page.getByText("log-of-ada").first().waitFor();
    await page.goto(`${base}/ui/tasks/${bens}`);
    await page
      .getByText(/private/i)
      .first()
      .waitFor();
    expect(await page.content()).not.toContain("log-of-");
  }

  for (const port of ["8773", "9000"]) {
    // It ends with its machine.
    laptop.ada.start(tunnel.replace("8773", port));
    const ask = () => laptop.ada.output(`curl -fsS localhost:${port}/health/ready`);
    await eventually("the tunnel is open", ask, waitMs);
    await expectAda(`http://localhost:${port}`);
  }

  await rabbit.root.output(`sed -i -e '1i http = "0.0.0.0:8773"' -e '/^http /d' ${labConfig}
    systemctl restart blanket`);
  await untilReady([rabbit, otter]);
  const link = new URL(await laptop.ada.output(getLink));
  await page.goto(link.href);
  await page.getByRole("heading", { name: "Overview" }).waitFor();
  await expectAda(link.origin);
});

test("when she leaves, nothing of hers goes on", async () => {
  const [rabbit, otter] = site().machines;
  const { root, ada } = rabbit;
  const token = await root.output(
    "blanket token create --scope submit --name ada-laptop --account ada",
  );
  await ada.output("blanket run -t node:otter -- sleep 9000 && blanket wait last --for running");
  const [leaveGroup, ...others] = checklist("When someone leaves");
  for (const machine of [rabbit, otter]) await machine.root.output(leaveGroup);
  const doctor = async () => (await root.run("blanket doctor")).out;
  const hasAll = async () => /token ada-laptop[^]*schedule nightly belongs/.test(await doctor());
  await eventually("doctor names what she has left", hasAll, waitMs);

  for (const line of others) await root.output(line);
  // The token of her sign-in link ends by itself.
  await eventually("nothing is left", async () => !/\bada\b/.test(await doctor()), waitMs);
  expect(await root.output("blanket ps -aq --owner ada; blanket schedule ls -q")).toBe("");
  expect(await otter.root.run("pgrep -u ada sleep")).toMatchObject({ code: 1 });
  for (const flags of ["", `--token ${token}`]) {
    const refused = await ada.run(`blanket run ${flags} -- true`);
    expect(refused).toMatchObject({ out: "", err: expect.stringMatching(/not listed|revoked/) });
  }
});
