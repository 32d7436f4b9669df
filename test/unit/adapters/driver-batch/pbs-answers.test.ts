/**
 * Goal: the PBS dialect understands what real servers print.
 * Method: the answers of TORQUE 6.1.3 and OpenPBS 23.06.06 in pbs-answers.txt, in their order.
 */
import { readFileSync } from "node:fs";

import { describe, expect, it } from "vitest";

import { pbs } from "../../../../src/adapters/driver-batch/dialects/pbs.ts";
import { jobOf, listingOf, printed } from "../../../support/systems/dialect-calls.ts";

const transcript = readFileSync(new URL("pbs-answers.txt", import.meta.url), "utf8");

function answersOf(server: string, command: string) {
  const section = transcript.split(/^==== /m).find((text) => text.startsWith(server)) ?? "";
  const calls = section.split(/^\$ /m).filter((text) => text.startsWith(command));
  return calls.map((text) => {
    const [call = "", ...lines] = text.split("\n").filter((line) => !line.startsWith("#"));
    return {
      call,
      exitCode: Number(/\[(\d+)\]$/.exec(call)?.[1]),
      stdout: lines.filter((line) => !line.startsWith("2>")).join("\n"),
      stderr: lines.flatMap((line) => (line.startsWith("2>") ? line.slice(2) : [])).join("\n"),
    };
  });
}

const rejected = { kind: "rejected" };
const unanswered = { kind: "unanswered" };
const running = { phase: "running" };
const held = { phase: "pending", detail: "held" };
const refusals = [rejected, rejected, rejected, unanswered, unanswered];
const listed = (...jobs: object[]) => ({ kind: "listed", jobs });

describe.for([
  {
    server: "TORQUE",
    submissions: [{ kind: "submitted", id: "11.head.cluster.example" }, ...refusals],
    selections: [
      listed(),
      { next: ["qstat", "-f", "0.head.cluster.example", "1.head.cluster.example"] },
      unanswered,
    ],
    statuses: [
      listed(
        { id: "24.head.cluster.example", name: "bbf28fc7e982d94", isOverTime: true },
        running,
        { phase: "pending", detail: expect.stringMatching(/^Not Running: .* are available$/) },
        held,
        { phase: "ended", detail: "exit status 3" },
        { phase: "ended", detail: "exit status 271" },
        { phase: "ended", detail: "deleted" },
      ),
      listed(running),
    ],
  },
  {
    server: "OpenPBS",
    submissions: [{ kind: "submitted", id: "4.head" }, ...refusals, unanswered],
    selections: [listed(), { next: ["qstat", "-f", "0.head"] }, unanswered, unanswered],
    statuses: [
      listed(
        { id: "0.head", name: "b09a2daf17091a6", ...running },
        { phase: "pending", detail: "Not Running: Queue not started." },
        { detail: expect.stringContaining("(R: 200 A: 16 T: 16)"), advice: expect.any(String) },
        held,
        running,
        running,
      ),
      listed(),
      listed(running),
      unanswered,
    ],
  },
])("$server", ({ server, submissions, selections, statuses }) => {
  it("gets the request that it accepted", () => {
    const [version] = answersOf(server, "qstat --version");
    const [{ call }] = answersOf(server, "qsub");
    const job = jobOf({
      name: /-N (\w+)/.exec(call)?.[1],
      script: "/JOBDIR/script",
      output: "/JOBDIR/output",
      resources: { cpus: 2_000, memory: 500e6 },
      wallSeconds: 600,
    });
    expect(`${pbs.variantFor(job).read(version).join(" ")} [0]`).toBe(call);
  });

  it("answers qsub", () => {
    const answers = answersOf(server, "qsub");
    expect(answers.map((each) => pbs.readSubmission(each))).toMatchObject(submissions);
  });

  it("answers qselect", () => {
    const answers = answersOf(server, "qselect");
    expect(answers.map((each) => pbs.readListing(each))).toMatchObject(selections);
  });

  it("answers qstat -f", () => {
    const answers = answersOf(server, "qstat -f");
    const selection = printed("57[].head\n60[1].head.cluster.example\n");
    expect(answers.map((each) => listingOf(pbs, selection, each))).toMatchObject(statuses);
  });
});
