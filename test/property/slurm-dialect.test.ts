/**
 * Goal: no output of Slurm or of a job's script is misread, and no option takes over a job.
 * Method: random listings among other users' text, cut-off outcomes, and abbreviated options.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { readWallTime } from "../../src/adapters/driver-batch/dialect.ts";
import { slurm } from "../../src/adapters/driver-batch/dialects/slurm.ts";
import { parseOutcome } from "../../src/adapters/driver-batch/state.ts";

const phases = { PENDING: "pending", COMPLETING: "running", FUTURE: "running", TIMEOUT: "ended" };
const job = fc.record({
  id: fc.nat().map(String),
  name: fc.stringMatching(/^blanket-[0-9a-f]{8}$/),
  state: fc.constantFrom(...Object.entries(phases)),
  reason: fc.string(),
  neighbour: fc.string({ unit: fc.constantFrom("x", "|", "\n", " ") }),
});

test("a listing has each of Blanket's jobs, whatever the other jobs are called", async () => {
  await fc.assert(
    fc.property(fc.array(job), (jobs) => {
      const lines = jobs.map(
        ({ id, name, state, reason, neighbour }) =>
          `1|RUNNING|5:00|${neighbour}|None\n${id}|${state[0]}|1-02:00:00|${name}|${reason}\n`,
      );
      const listing = slurm.readListing({ exitCode: 0, stdout: lines.join(""), stderr: "" });
      const listed = listing.kind === "listed" ? listing.jobs : [];
      expect(listed.filter(({ name }) => name.startsWith("blanket-"))).toMatchObject(
        jobs.map(({ id, name, state }) => ({ id, name, phase: state[1], wallSeconds: 93_600 })),
      );
    }),
  );
});

const two = (value: number) => String(Math.floor(value)).padStart(2, "0");

test("a wall time is read in the forms of Slurm and PBS, and other text is no wall time", async () => {
  await fc.assert(
    fc.property(fc.nat(1e8), fc.string(), (wallSeconds, other) => {
      const rest = `${two((wallSeconds / 60) % 60)}:${two(wallSeconds % 60)}`;
      const hours = Math.floor(wallSeconds / 3_600);
      const withDays = `${Math.floor(hours / 24)}-${two(hours % 24)}:${rest}`;
      for (const text of [withDays, `${two(hours)}:${rest}`, ...(hours === 0 ? [rest] : [])])
        expect(readWallTime(text)).toEqual({ wallSeconds });
      expect(readWallTime(`NOT_SET${other}`)).toEqual({});
    }),
  );
  expect(readWallTime("UNLIMITED")).toEqual({ wallSeconds: 0 });
});

test("a failed command is never a listing, and one without an answer is never a rejection", async () => {
  await fc.assert(
    fc.property(fc.string(), fc.string(), (stdout, stderr) => {
      expect(slurm.readListing({ exitCode: 1, stdout, stderr }).kind).toBe("unanswered");
      expect(slurm.readSubmission({ exitCode: undefined, stdout, stderr }).kind).toBe("unanswered");
    }),
  );
});

test("no abbreviation of a reserved option passes", async () => {
  const reserved = fc.constantFrom("array", "requeue", "job-name", "wrap", "output", "export");
  await fc.assert(
    fc.property(reserved, fc.integer({ min: 0, max: 8 }), fc.string(), (name, length, value) => {
      expect(
        slurm.optionsProblem(["--qos=low", `--${name.slice(0, length)}=${value}`]),
      ).toBeDefined();
    }),
  );
});

test("an outcome is read only if it is complete", async () => {
  await fc.assert(
    fc.property(fc.nat(255), fc.nat(), (status, cut) => {
      const line = `exited ${status}\n`;
      expect(parseOutcome(line, 0)).toMatchObject({ cause: "exited", status });
      expect(parseOutcome(line.slice(0, cut % line.length), 0)).toBeUndefined();
    }),
  );
});
