/**
 * Goal: docs/home.md leads to a phone's browser. Jobs that are then changed in the crontab or in a
 * browser run what was typed, and alert when they fail, also after a reboot.
 * Method: the guide runs over ssh on rabbit, which has real systemd. Chromium and a stand-in for
 * ntfy use the network of otter. A script stands in for crontab, and fixed addresses for mDNS.
 */
import { devices, type Page } from "playwright-core";
import { expect, test } from "vitest";

import { quoteWord } from "../../src/core/task-type/template.ts";
import { eventually } from "../support/eventually.ts";
import { follow, stepsOf } from "../support/guide.ts";
import { launchBrowser } from "../support/hosts/browser.ts";
import type { SystemdMachine } from "../support/hosts/systemd-machines.ts";
import { useMachines } from "../support/hosts/use-machines.ts";
import { needs } from "../support/needs.ts";
import { pageText } from "../support/printed-commands.ts";
import { chromiumProgram } from "../support/web-cluster.ts";

needs(chromiumProgram, "python3");
const site = useMachines(["rabbit", "otter"]);

const guide = "docs/home.md";
const config = "~/.config/blanket/blanket.toml";
const ui = "http://rabbit.local:8773/ui";
const waitMs = 60_000;

test("three changed jobs run what was typed, and alert the phone", async () => {
  const [rabbit, otter] = site().machines;
  const { ada } = rabbit;
  const alerts = await startNtfy(otter);
  await prepare(rabbit);
  const shell = openShell(rabbit);
  const steps = stepsOf(guide);
  await follow(
    shell,
    steps.filter(({ section }) => /^[1-6]\./.test(section)),
  );
  await makeMistakes(rabbit);
  await follow(
    shell,
    steps.filter(({ section }) => section.startsWith("9.")),
  );

  const browser = await launchBrowser(otter, rabbit);
  const phone = await browser.newPage(devices["Pixel 7"]);
  const desktop = await browser.newPage({ viewport: { width: 1_280, height: 800 } });
  expect((await phone.goto("http://rabbit.lan:8773/ui/"))?.status()).toBe(421);
  await phone.getByRole("heading", { name: "cannot show this page" }).waitFor();
  for (const page of [phone, desktop]) {
    await page.goto(await ada.output("blanket web link"));
    await page.getByRole("heading", { name: "Overview" }).waitFor();
  }

  const photos = (await shell.run('echo "$JOB"')).trim();
  await ada.output(`blanket schedule run ${photos} --wait`);
  await shell.run(`sed -i 's|--all$|--all \\&\\& ls /gone-photos|' ~/crontab.txt
    printf '# Export notes\\n0 1 * * * echo exported from $PWD\\n' >> ~/crontab.txt
    blanket schedule import ~/crontab.txt --prune`);
  expect(await ada.output("blanket schedule ls -q | grep sync-photos")).toBe(photos);
  await addLine(desktop);
  await pasteScript(phone);

  await rabbit.shutDown();
  await rabbit.boot();
  // Nobody logs in as ada from here on, so only lingering can start the node.
  await eventually("the node is back", () => rabbit.root.output("blanket ls nodes"), waitMs);

  for (const [title, error, output] of [
    ["Sync photos", /cannot access .\*{3}.: No such file/, /copied 12 photos/],
    ["Export notes", /cannot access .\*{3}.: No such file/, /exported from \/home\/ada/],
    ["Check the disk", /only \d+ GB free/, /only \d+ GB free/],
  ] as const) {
    await openSchedule(phone, title);
    await phone.getByRole("button", { name: "Run now" }).click();
    const find = () => alerts().find((one) => one.title.includes(title) && error.test(one.body));
    const alert = await eventually(`${title} alerts`, find, waitMs);
    expect(alert.title).toContain(title);
    expect(alert.click).toContain(`${ui}/tasks/`);
    await phone.goto(alert.click);
    await phone.getByText(output).first().waitFor();
  }
  const others = alerts().filter(({ title }) => !/failed|recovered/.test(title));
  expect(others.map(({ title }) => title)).toEqual([expect.stringMatching(/test/i)]);
});

function fenceOf(language: string): string {
  return pageText(guide).split(`\`\`\`${language}\n`)[1].split("```")[0];
}

async function prepare({ root, ada, address }: SystemdMachine) {
  const script = (path: string, line: string) =>
    `printf '#!/bin/sh\\n%s\\n' ${quoteWord(line)} > ${path} && chmod +x ${path}`;
  const crontab = "case $1 in -l) cat ~/spool ;; -r) rm ~/spool ;; *) exit 2 ;; esac";
  await root.output(script("/usr/local/bin/crontab", crontab));
  await root.output(`echo ${address} rabbit.local >> /etc/hosts`);
  await ada.output(`mkdir bin && ${script("bin/sync-photos", "echo copied 12 photos")}`);
  await ada.output(`printf %s ${quoteWord(fenceOf("crontab"))} > spool`);
}

/** Each command is a login of its own, so a file keeps the guide's variable. */
function openShell({ ada }: SystemdMachine) {
  return {
    async run(commands: string) {
      const local = commands.replaceAll("https://ntfy.sh", "http://otter:8080");
      const lines = ["set -e", "touch job", "JOB=$(cat job)", local, 'echo "$JOB" > job'];
      return `${await ada.output(lines.join("\n"))}\n`;
    },
  };
}

/** Tries the two wrong ways to listen on the network, and undoes them. */
async function makeMistakes({ ada }: SystemdMachine) {
  const beside = await ada.run("blanket node --http 0.0.0.0:8773");
  expect(beside.err).toMatch(/http = "0.0.0.0:8773".*blanket.toml.*--user restart blanket/);
  await ada.output(`echo 'http = "0.0.0.0:8773"' >> ${config}; systemctl --user restart blanket`);
  expect(await ada.run("blanket doctor")).toMatchObject({
    code: 3,
    err: expect.stringContaining("[channels.phone]; move it above the first table"),
  });
  await ada.output(`sed -i '$d' ${config}; systemctl --user restart blanket`);
  await eventually("the node is back", () => ada.output("blanket ls nodes"), waitMs);
}

const ntfy = `
import json
from email.header import decode_header, make_header
from http.server import BaseHTTPRequestHandler, HTTPServer

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"])).decode()
        title = str(make_header(decode_header(self.headers["title"])))
        print(json.dumps(dict(title=title, body=body, click=self.headers["click"])))
        self.send_response(200)
        self.end_headers()

server = HTTPServer(("0.0.0.0", 8080), Handler)
print("ready")
server.serve_forever()
`;

/** Returns a function that lists the messages so far. The server ends with its machine. */
async function startNtfy({ ada }: SystemdMachine) {
  const server = ada.start(`python3 -u -c ${quoteWord(ntfy)}`);
  await eventually("ntfy listens", () => server.out().includes("ready"), waitMs);
  return () =>
    server
      .out()
      .split("\n")
      .slice(1, -1)
      .map((line) => JSON.parse(line));
}

async function openSchedule(page: Page, title: string) {
  await page.goto(`${ui}/schedules`);
  await page.getByRole("table").getByRole("link", { name: title }).first().click();
  await page.getByRole("heading", { name: title }).waitFor();
}

async function addLine(page: Page) {
  await openSchedule(page, "Export notes");
  await page.getByRole("link", { name: "Edit", exact: true }).click();
  const command = page.getByRole("textbox", { name: "Command" });
  expect(await command.inputValue()).toBe("echo exported from $PWD");
  await command.fill("echo exported from $PWD\nls /gone-notes");
  await page.getByRole("button", { name: "Save changes" }).click();
  await page.getByRole("button", { name: "Run now" }).waitFor();
}

async function pasteScript(page: Page) {
  await page.goto(`${ui}/schedules`);
  await page.getByRole("link", { name: "New schedule" }).click();
  await page.getByLabel("Schedule name").fill("disk");
  await page.getByLabel("Title").fill("Check the disk");
  await page.getByLabel("Expression").fill("0 5 1 1 *");
  const failing = fenceOf("python").replace("< 20", "< 10**12");
  await page.getByRole("textbox", { name: "Command" }).fill(failing);
  await page.getByRole("button", { name: "Create schedule" }).click();
  await page.getByRole("button", { name: "Run now" }).waitFor();
}
