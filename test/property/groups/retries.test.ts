/**
 * Goal: whatever has been edited, a retry ends with the outputs of a fresh run.
 * Method: random workflows in virtual time, whose commands hash all that they may read. Each is
 * edited and retried several times, and then compared with a new run.
 *
 * @module-tag smoke
 */
import { hash } from "node:crypto";

import * as fc from "fast-check";
import { expect, it } from "vitest";

import { startGroupCluster } from "../../support/group-cluster.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 100) };
const [uploads, variables, samples] = [["a.txt", "b.txt"], ["X", "Y"], "pqrst".split("")];
const readable = [...uploads, ...variables.map((name) => `$${name}`)];
const sampleFiles = samples.map((sample) => `${sample}.fq`);

const anyStep = fc.record({
  kind: fc.constantFrom("single", "rows", "rows", "follower", "follower"),
  needs: fc.subarray([0, 1, 2, 3], { maxLength: 2 }),
  reads: fc.subarray(readable, { maxLength: 2 }),
  hasUses: fc.constantFrom(true, true, false),
  isNumbered: fc.constantFrom(false, false, false, true),
  control: fc.constantFrom("", "", "", 'if = "no_failure"', 'only_if = { X = "0" }'),
});
const anyRows = fc.array(fc.constantFrom(...samples), { minLength: 1, maxLength: 5 });
const anyEdit = fc.oneof(
  fc.record({ file: fc.constantFrom(...uploads, ...sampleFiles) }),
  fc.record({ rows: anyRows }),
  fc.record({ variable: fc.constantFrom(...variables) }),
  fc.record({ place: fc.nat(4), step: anyStep }),
  fc.record({ from: fc.nat(4) }),
);

/** The array that a step follows, or -1. */
function followedBy(steps, place: number): number {
  if (steps[place].kind !== "follower") return -1;
  return steps.slice(0, place).findLastIndex(({ kind }) => kind !== "single");
}

function tomlOf(steps): string {
  const tables = steps.map((step, place) => {
    const followed = followedBy(steps, place);
    const each = followed >= 0 ? `{ follow = "s${followed}" }` : '{ file = "rows.csv" }';
    const isArray = step.kind !== "single";
    const reads = [...step.reads, ...(isArray ? ["{{.fq}}"] : [])];
    return [
      `[steps.s${place}]`,
      `command = '${commandOf(step, place)}'`,
      `needs = ${JSON.stringify(step.needs.filter((n) => n < place).map((n) => `s${n}`))}`,
      'outputs = ["out"]',
      isArray ? `each = ${each}` : "",
      step.hasUses ? `uses = ${JSON.stringify(reads)}` : "",
      step.needs.some((n) => n < place) || !step.control.startsWith("if") ? step.control : "",
    ].join("\n");
  });
  const all = JSON.stringify(steps.map((_, place) => `s${place}`));
  return `${tables.join("\n")}\n[steps.all]\ncommand = "all"\nneeds = ${all}\nif = "always"\nuses = []`;
}

/** Without `uses`, a command names what it reads. With it, a script may read whatever it gets. */
function commandOf({ kind, reads, hasUses, isNumbered }, place: number): string {
  const named = hasUses ? [] : [...reads, ...(kind === "single" ? [] : ["$fq"])];
  return [`s${place}`, ...named, ...(isNumbered ? ["$BLANKET_INDEX"] : [])].join(" ");
}

function outputOf(step, command: string, environment, found) {
  const mayRead = (name: string) => step.hasUses || command.includes(name);
  const paths = [...uploads, ...sampleFiles].filter(
    (path) => mayRead(path) || path === environment.fq,
  );
  // A follower finds its own member's file, whatever number that has.
  const isOwn = (path: string) => path.endsWith(`/${environment.BLANKET_INDEX}/out`);
  const inputs = Object.keys(found).filter((path) => path.startsWith("inputs/"));
  const isAlone = (path: string) =>
    inputs.filter((each) => each.startsWith(path.slice(0, 10))).length === 1;
  const seen = {
    command,
    item: environment.BLANKET_ITEM,
    index: step.isNumbered && environment.BLANKET_INDEX,
    files: paths.map((path) => found[path]),
    variables: variables.filter(mayRead).map((name) => environment[name]),
    inputs: inputs
      .toSorted()
      .map((path) => [isOwn(path) && isAlone(path) ? path.slice(0, 10) : path, found[path]]),
  };
  return { out: hash("sha1", JSON.stringify(seen)) };
}

async function startModel(steps, rows) {
  const cluster = await startGroupCluster(["rabbit"], { slots: 8 });
  const model = { steps: [...steps], rows, versions: {} as Record<string, number> };
  const joins = new Map<string, object>();
  cluster.script.all = {
    compute(_environment, found) {
      const outputs = Object.entries(found).filter(([path]) => path.startsWith("inputs/"));
      joins.set(watched, Object.fromEntries(outputs));
      return {};
    },
  };
  let watched = "";

  /** Applies the workflow as it is now, and returns its inputs. */
  async function inputs(name: string) {
    watched = name;
    for (const [place, step] of model.steps.entries()) {
      const command = commandOf(step, place);
      cluster.script[command] = { compute: (...given) => outputOf(step, command, ...given) };
    }
    await cluster.apply("flow", tomlOf(model.steps));
    const versionOf = (key: string) => String(model.versions[key] ?? 0);
    const sheet = `sample,fq\n${model.rows.map((sample) => `${sample},${sample}.fq\n`).join("")}`;
    const files = [await cluster.upload("rows.csv", sheet)];
    for (const path of [...uploads, ...sampleFiles])
      files.push(await cluster.upload(path, `${path} ${versionOf(path)}`));
    return {
      files,
      environment: Object.fromEntries(variables.map((key) => [key, versionOf(key)])),
    };
  }

  /** Returns the steps that the retry is told to repeat. */
  function edit({ file, variable, rows: next, place, step, from }): string[] {
    const key = file ?? variable;
    if (key !== undefined) model.versions[key] = 1 - (model.versions[key] ?? 0);
    if (next !== undefined) model.rows = next;
    if (step !== undefined) model.steps[place % model.steps.length] = step;
    return from === undefined ? [] : [`s${from % model.steps.length}`];
  }
  return { cluster, inputs, edit, joins };
}

it("gives a retry the outputs of a fresh run", async () => {
  const anyCase = fc.tuple(
    fc.array(anyStep, { minLength: 2, maxLength: 5 }),
    anyRows,
    fc.array(fc.array(anyEdit, { minLength: 1, maxLength: 2 }), { minLength: 1, maxLength: 3 }),
    fc.tuple(fc.nat(4), fc.constantFrom(...samples, "none")),
  );
  await fc.assert(
    fc.property(anyCase, async ([steps, rows, rounds, [place, sample]]) => {
      const { cluster, inputs, edit, joins } = await startModel(steps, rows);
      const failing = `${commandOf(steps[place % steps.length], place % steps.length)}/${sample}`;
      cluster.script[failing] = { exits: [1] };
      const run = await cluster.submit({ type: "flow", ...(await inputs("retried")) });
      await cluster.ended(run);
      cluster.script[failing] = {};
      for (const edits of rounds) {
        const from = edits.flatMap(edit);
        await cluster
          .retryWith(run, { edit: await inputs("retried"), from })
          .catch((error) => expect(error.message).toContain("nothing to retry"));
        expect(await cluster.ended(run)).toMatchObject({ state: "SUCCESS" });
      }
      await cluster.ended(await cluster.submit({ type: "flow", ...(await inputs("fresh")) }));
      expect(joins.get("retried")).toEqual(joins.get("fresh"));
      expect(joins.size).toBe(2);
    }),
    runs,
  );
});
