/**
 * Goal: a shell and its web server work across two NATs, and outlast a restart of both daemons.
 * Method: real nodes in network namespaces, with the CLI in tmux on one of the hidden machines.
 * @module-tag smoke
 */
import { afterEach, expect, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { openScreen } from "../support/hosts/screen.ts";
import { startSites } from "../support/hosts/sites.ts";
import { needs, needsNamespaces } from "../support/needs.ts";

needsNamespaces();
needs("tmux", "curl", "bash");

const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end();
});

const server = `http.createServer((_, page) => page.end("from " + os.hostname()))
  .listen(process.env.PORT_WEB, "127.0.0.1", () => console.log("port", "open"))`.replace("\n", "");

test("a shell behind another NAT serves a page, and survives both daemons", async () => {
  const { home, office, homeHost } = await startSites(ends);
  const atHome = (...args: string[]) => openScreen(home.url, args, ["nsenter", ...homeHost.enter]);
  const flags = ["--name", "desk", "--tags", "office", "--expose", "web"];
  const shell = atHome("run", "-i", ...flags, "--", "bash", "--norc");
  await shell.shows(/bash-.*[#$]$/m);
  shell.enter(`kept=$((6 * 7)); '${process.execPath}' -e '${server}' &`);
  await shell.shows(/port open/);
  const [url] = await atHome("forward", "desk").shows(/http:\S+(?= leads)/);
  const page = () => homeHost.run(`curl --silent --noproxy * --max-time 20 ${url}`);
  expect(page()).toBe("from office");

  await Promise.all([home.kill("SIGTERM"), office.kill("SIGKILL")]);
  await shell.shows(/attaching again/);
  await Promise.all(
    [home, office].map(async (old) => {
      const node = await old.restart();
      ends.push(() => node.dispose());
    }),
  );
  expect(await eventually("the page is back", page, 60_000)).toBe("from office");
  // Keys are lost until the CLI has attached again.
  await eventually(
    "the shell answers",
    () => {
      shell.enter('echo "$kept in $HOSTNAME"');
      return shell.text().includes("42 in office");
    },
    60_000,
  );
  shell.enter("kill %1; exit 5");
  await shell.shows(/blanket exited with 5$/m);
});
