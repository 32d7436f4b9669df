/**
 * Goal: the manual's search finds the section that a reader means.
 * Method: queries run against the manual of this checkout.
 */
import { expect, test } from "vitest";

import { buildManual } from "../../../scripts/manual/manual.ts";
import { readSources } from "../../../scripts/manual/sources.ts";
import { createSearch } from "../../../src/web/pages/manual/search.ts";
import { checkout } from "../../support/fault-tree.ts";

const search = createSearch(buildManual(readSources(checkout), (src) => ({ src })));
const marks = (pieces: readonly string[]) => pieces.filter((_, at) => at % 2 === 1);

test.for([
  ["conda", "how-to#run-python-with-conda"],
  ["GPU", "resources"],
  ["backup", "backup"],
  ["backups", "backup"],
  ["bakcup", "backup"],
  ["notif", "notifications"],
  ["how do I open the firewall?", "clusters"],
  ["blanket run", "cli#blanket-run"],
  ["timeout", "how-to#set-a-timeout"],
  ["priority", "how-to#set-a-priority"],
  ["logs", "how-to#read-logs"],
  ["log in", "connecting#log-in"],
  ["email", "notifications#send-email"],
  ["cancel a task", "how-to#cancel-a-task"],
  ["how do I add a machine", "clusters#add-a-machine"],
  ["task stuck waiting", "troubleshooting#a-task-is-stuck-waiting"],
])("%j leads first to %s", ([query, place]) => {
  expect(search(query)[0]?.path).toContain(`manual/${place}`);
});

test.for([
  ["--max-parallel", /^max[-_]?parallel$/i],
  ["on_lost", /^on[-_]?lost$/i],
])("%s is found and marked as one word", ([query, spelling]) => {
  const hits = search(query);
  expect(hits.length).toBeGreaterThan(1);
  for (const { snippet } of hits)
    expect(marks(snippet)).toContainEqual(expect.stringMatching(spelling));
});

test("a guide comes before the reference and the changelog", () => {
  const pages = search("backup").map(({ path }) => path.split("#")[0]);
  expect(pages).toContain("manual/cli");
  expect(pages.indexOf("manual/backup")).toBeLessThan(pages.indexOf("manual/cli"));
  expect(pages.slice(0, 5)).not.toContain("manual/changelog");
});

test.for(["zzzzqq", "(*[\\", "--"])("%j matches nothing", (query) => {
  expect(search(query)).toEqual([]);
});
