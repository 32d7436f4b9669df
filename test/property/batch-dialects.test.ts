/**
 * Goal: the PBS and Grid Engine parsers list exactly the jobs that the output has, and never call
 * output that they cannot read an empty queue.
 * Method: generated jobs, printed in each format with awkward text around them.
 */
import {
  array,
  assert,
  constantFrom,
  nat,
  property,
  record,
  string,
  uniqueArray,
} from "fast-check";
import { expect, it } from "vitest";

import { pbs } from "../../src/adapters/driver-batch/dialects/pbs.ts";
import { sge } from "../../src/adapters/driver-batch/dialects/sge.ts";
import { listingOf, printed } from "../support/systems/dialect-calls.ts";

const runs = {
  numRuns: Number(process.env["BLANKET_RUNS"] ?? 200),
};
const awkward = array(
  constantFrom("Job Id: 9.x", "job_state = C", "<state>Eqw</state>", "<job_list>", "&", "=", "x"),
  { minLength: 1, maxLength: 20 },
).map((parts) => parts.join(","));
const jobs = uniqueArray(
  record({ id: nat().map(String), phase: constantFrom("pending", "running"), text: awkward }),
  { selector: ({ id }) => id, minLength: 1, maxLength: 5 },
);

it("reads qstat -f wherever its lines are wrapped", async () => {
  const check = property(jobs, nat(60), (all, extra) => {
    const wrap = (line: string) => line.replaceAll(new RegExp(`.{${20 + extra}}`, "g"), "$&\n\t");
    const records = all.map(({ id, phase, text }) => {
      const state = phase === "pending" ? "Q" : "R";
      const lines = [`Job_Name = b${id}`, `Variable_List = ${text}`, `job_state = ${state}`];
      const attributes = [...lines, `comment = ${text}`].map((line) => wrap(`    ${line}`));
      return `Job Id: ${id}.head\n${attributes.join("\n")}\n\n`;
    });
    const selection = printed(all.map(({ id }) => `${id}.head\n`).join(""));
    expect(listingOf(pbs, selection, printed(records.join("")))).toEqual({
      kind: "listed",
      jobs: all.map(({ id, phase, text }) => ({
        id: `${id}.head`,
        name: `b${id}`,
        phase,
        detail: phase === "pending" ? text : "",
      })),
    });
  });
  await assert(check, runs);
});

it("reads qstat -xml, and takes no cut-off part of it for all jobs", async () => {
  const check = property(jobs, nat(), (all, cut) => {
    const records = all.map(({ id, phase, text }) => {
      const name = text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
      const state = phase === "pending" ? "qw" : "r";
      return `<job_list state="${phase}">\n<JB_job_number>${id}</JB_job_number>\n<JB_name>${name}</JB_name>\n<state>${state}</state>\n</job_list>\n`;
    });
    const xml = `<?xml version='1.0'?>\n<job_info>\n<queue_info>\n${records.join("")}</queue_info>\n</job_info>`;
    expect(listingOf(sge, printed(xml))).toMatchObject({
      jobs: all.map(({ id, phase }) => ({ id, phase })),
    });
    expect(listingOf(sge, printed(xml.slice(0, cut % xml.length))).kind).toBe("unanswered");
  });
  await assert(check, runs);
});

it("takes arbitrary text for no answer", async () => {
  const garbage = string().map((text) => printed(`?${text}`));
  const check = property(garbage, constantFrom(pbs, sge), (result, dialect) => {
    expect(dialect.readSubmission(result).kind).toBe("unanswered");
    expect(dialect.readListing(result).kind).toBe("unanswered");
    expect(listingOf(pbs, printed("1.head\n"), result).kind).toBe("unanswered");
  });
  await assert(check, runs);
});
