/**
 * What every driver promises, shown with real commands. runner.ts has the keeper's further
 * promises, and runs against its doubles too.
 */

import { readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { describe, type ExpectStatic, it } from "vitest";

import { logName } from "../../src/core/log/live.ts";
import { eventually } from "../support/eventually.ts";
import {
  type Bench,
  type DriverHarness,
  fileOf,
  liveStdoutOf,
  openBench,
  processesOf,
  release,
  resultOf,
  startsOf,
  untilReleased,
  untilRunning,
} from "./driver-bench.ts";

export type { DriverHarness } from "./driver-bench.ts";

type Check = (bench: Bench, expect: ExpectStatic) => Promise<void>;

const checks = {
  "starts each attempt once, wherever the daemon crashes": startsOnce,
  "ends an attempt whose lease is over": keepsLeases,
  "ends an attempt after its timeout, also across a crash": timesOut,
  "leaves nothing of a cancelled attempt": cancels,
  "reports true exit codes": reportsExitCodes,
  "passes arguments and variables as they are": keepsText,
  "writes the output to the logs, without secrets": writesLogs,
} satisfies Record<string, Check>;

/** `open` is called for each test. The tests run concurrently, so harnesses share no state. */
export function describeDriver(
  name: string,
  open: () => DriverHarness | Promise<DriverHarness>,
  tags: string[] = [],
): void {
  describe(`${name} as a Driver`, { tags, concurrent: true }, () => {
    it.for(Object.entries(checks))("%s", async ([, check], { expect, onTestFinished }) => {
      const harness = await open();
      let bench: Bench | undefined;
      onTestFinished(async () => {
        await bench?.crash();
        await harness.dispose();
      });
      bench = await openBench(harness);
      await check(bench, expect);
      await bench.finish();
    });
  });
}

/** How long before the crash an attempt is launched. Each is in a different step by then. */
const leadsMs = [256, 64, 16, 4, 1];

async function startsOnce(bench: Bench, expect: ExpectStatic): Promise<void> {
  const ended = bench.launch("exit 7");
  const [running, endsUnseen] = [bench.launch(untilReleased), bench.launch(untilReleased)];
  await Promise.all([resultOf(ended), untilRunning(running), untilRunning(endsUnseen)]);
  const uncertain = [];
  for (const [index, leadMs] of leadsMs.entries()) {
    uncertain.push(bench.launch("exit 7"));
    await sleep(leadMs - (leadsMs[index + 1] ?? 0));
  }
  uncertain.push(bench.launch("exit 7"));
  const neverLaunched = bench.journal("exit 7");
  await bench.crash();
  release(endsUnseen, 7);
  await bench.restart();
  // The second crash comes during recovery.
  await bench.crash();
  await bench.restart();

  expect(running.result).toBeUndefined();
  release(running, 7);
  // Otherwise the engine has stored this end and does not ask again.
  const certain = [running, endsUnseen, ...(bench.driver().traits.isDurable ? [ended] : [])];
  for (const attempt of certain) expect(await resultOf(attempt)).toMatchObject(exited(7));
  expect(await resultOf(neverLaunched)).toBe("voided");
  await Promise.all(uncertain.map(resultOf));
  // A voided attempt that was still on its way would start before this one ends.
  expect(await resultOf(bench.launch("true"))).toMatchObject(exited(0));
  for (const attempt of [...certain, ...uncertain, neverLaunched]) {
    const isVoided = attempt.result === "voided";
    expect({ starts: startsOf(attempt), result: attempt.result }).toMatchObject(
      isVoided ? { starts: 0 } : { starts: 1, result: exited(7) },
    );
  }
}

async function keepsLeases(bench: Bench, expect: ExpectStatic): Promise<void> {
  const hour = 3_600_000;
  const leased = () => bench.launch(untilReleased, { leaseMs: hour });
  const [kept, revoked, lapsing] = [leased(), leased(), bench.launch(untilReleased)];
  await Promise.all([kept, revoked, lapsing].map(untilRunning));
  bench.driver().extend(lapsing.id, 1, 1_000);
  bench.driver().extend(kept.id, 1, hour);
  bench.driver().extend(revoked.id, 1, 0);
  expect(await resultOf(revoked)).toMatchObject({ cause: "lapsed" });

  const { isDurable } = bench.driver().traits;
  if (isDurable) await bench.crash();
  await eventually("the lease has ended its processes", () => processesOf(lapsing).length === 0);
  if (isDurable) await bench.restart();
  expect(await resultOf(lapsing)).toMatchObject({ cause: "lapsed" });
  release(kept, 0);
  expect(await resultOf(kept)).toMatchObject(exited(0));
}

async function timesOut(bench: Bench, expect: ExpectStatic): Promise<void> {
  const timeoutMs = 1_000;
  const slow = bench.launch(`trap '' TERM; ${untilReleased}`, { timeoutMs });
  await eventually("it has started", () => slow.startedAt ?? slow.result, 60_000);
  await bench.crash();
  await bench.restart();
  const end = await resultOf(slow);
  expect(end).toMatchObject({ cause: "timedout" });
  // A job script may record its times in whole seconds.
  expect(Date.now() - (slow.startedAt ?? 0)).toBeGreaterThan(timeoutMs / 2);
}

async function cancels(bench: Bench, expect: ExpectStatic): Promise<void> {
  const ready = `echo >ready; ${untilReleased}`;
  const polite = bench.launch(`trap 'echo >cleaned; exit 0' TERM; ${ready}`, {
    killGraceMs: 20_000,
  });
  const stubborn = bench.launch(`trap '' TERM; ${ready}`);
  const early = bench.launch(untilReleased);
  bench.driver().stop(early.id, 1, 0);
  for (const attempt of [polite, stubborn]) {
    await untilRunning(attempt);
    await eventually("its trap is set", () => fileOf(attempt, "ready") !== "");
  }
  bench.driver().stop(polite.id, 1, 20_000);
  bench.driver().stop(stubborn.id, 1, 200);
  for (const attempt of [polite, stubborn]) {
    expect(await resultOf(attempt)).toMatchObject({ cause: "stopped" });
  }
  expect(fileOf(polite, "cleaned")).toBe("\n");
  const end = await resultOf(early);
  expect(end === "voided" ? "stopped" : end.cause).toBe("stopped");
}

async function reportsExitCodes(bench: Bench, expect: ExpectStatic): Promise<void> {
  // Grid Engine reruns a job that exits with 99 and holds one with 100. Podman fails with 125.
  const attempts = [0, 3, 99, 100, 125].map((code) => ({ code, of: bench.launch(`exit ${code}`) }));
  const missing = bench.launch("", { argv: ["no-such-program"] });
  for (const { code, of } of attempts) {
    expect(await resultOf(of)).toMatchObject(exited(code));
    expect([of.reports, startsOf(of)]).toEqual([["started", "ended"], 1]);
  }
  const end = await resultOf(missing);
  expect(end).not.toBe("voided");
  expect(end).not.toMatchObject(exited(0));
}

const awkward = [
  "",
  "two  words",
  "'\"\\",
  "$(touch oops) `touch oops` ; touch oops",
  "one\n#SBATCH --hold\n#PBS -h\n#$ -h\n",
  "-n",
  "a,b=c %j $HOME * ~ é 日本",
];

async function keepsText(bench: Bench, expect: ExpectStatic): Promise<void> {
  const values = awkward.map((_, index) => `"$TEXT_${index}"`).join(" ");
  const environment = Object.fromEntries(awkward.map((text, index) => [`TEXT_${index}`, text]));
  const argv = ["sh", "-c", String.raw`printf '%s\0' "$@" ${values} >seen`, "sh", ...awkward];
  const attempt = bench.journal("", { argv, environment });
  const { request } = attempt;
  const named = request.input && { input: { ...request.input, name: awkward.join("") } };
  bench.driver().launch({ ...request, ...named }, attempt.journal);
  expect(await resultOf(attempt)).toMatchObject(exited(0));
  expect(fileOf(attempt, "seen").split("\0")).toEqual([...awkward, ...awkward, ""]);
  expect(readdirSync(request.directory)).not.toContain("oops");
}

async function writesLogs(bench: Bench, expect: ExpectStatic): Promise<void> {
  const { usesDirectory, takesSecrets } = bench.driver().traits;
  const secret = "hunter2-hunter2";
  const hidden = "hf_0123456789abcdef";
  const attempt = bench.launch(
    `echo first; echo "$KEY" >key; echo "key $KEY ${hidden}" >&2; (${untilReleased}); echo last`,
    { environment: { KEY: secret }, hidden: [hidden], ...(takesSecrets && { masked: ["KEY"] }) },
  );
  await untilRunning(attempt);
  if (usesDirectory) await eventually("the log grows", () => liveStdoutOf(attempt) === "first\n");
  release(attempt, 0);
  expect(await resultOf(attempt)).toMatchObject(exited(0));
  expect(fileOf(attempt, "key")).toBe(`${secret}\n`);
  if (!usesDirectory) return;
  expect(fileOf(attempt, logName("stdout"))).toBe("first\nlast\n");
  expect(fileOf(attempt, logName("stderr"))).toBe(`key ${takesSecrets ? "***" : secret} ***\n`);
}

function exited(exitCode: number) {
  return { cause: "exited", exitCode };
}
