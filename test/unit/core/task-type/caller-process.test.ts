/** Goal: real shells give a command its caller's umask and limits, as far as the node allows. */
import { spawnSync } from "node:child_process";

import { describe, expect, it } from "vitest";

import { parseSubmission } from "../../../../src/contract/rest/submission.ts";
import { withStdinAndCwd } from "../../../../src/core/task-type/argv.ts";
import {
  callerText,
  scriptVariables,
  softLimitsIn,
} from "../../../../src/core/task-type/caller-process.ts";
import { needs } from "../../../support/needs.ts";

describe.each([
  ["bash", {}],
  ["bash", { POSIXLY_CORRECT: "1" }],
  ["sh", {}],
])("%s with %j", (shell, variables) => {
  needs("bash");

  function run(BLANKET_CALLER: string, command: string, runsAsCaller = false): string {
    const argv = withStdinAndCwd([shell, "-c", command], { cwd: "/" }, true);
    const env = { ...variables, ...scriptVariables({ BLANKET_CALLER }, runsAsCaller) };
    const node = 'umask 022; ulimit -n 500; ulimit -Sn 100; exec "$@" </dev/null';
    const ended = spawnSync("/bin/sh", ["-c", node, "node", ...argv], { env, encoding: "utf8" });
    expect(ended).toMatchObject({ status: 0, stderr: "" });
    return ended.stdout;
  }

  it("sets each limit in its unit", () => {
    const counts = { cpu: "90", nofile: "300", nproc: "3000" };
    const sizes = { fsize: "4096", stack: "4194304", memlock: "32768", as: "8589934592" };
    const limits = { ...counts, ...sizes };
    const text = callerText({ ...limits, later: "1", nice: "0" });
    expect(softLimitsIn(run(text, "exec cat /proc/self/limits"))).toMatchObject(limits);
  });

  it.each(["501", "unlimited", "18446744073709551615"])("cuts %s to the hard limit", (value) => {
    expect(run(`nofile=${value}`, "ulimit -Sn; ulimit -Hn")).toBe("500\n500\n");
  });

  it("sets the umask only if the task runs as the caller", () => {
    expect(run(`uid=${process.geteuid?.()} umask=002`, "umask")).toBe("0002\n");
    expect(run("uid=54321 umask=077", "umask", true)).toBe("0077\n");
    expect(run("uid=54321 umask=077", "umask")).toBe("0022\n");
  });

  it("leaves no variable behind", () => {
    expect(run("umask=027 nofile=300", "env", true)).not.toContain("BLANKET_");
  });
});

it.each(["", "umask=8", "umask=unlimited", "nofile=-1", "stack=8MB"])("refuses '%s'", (text) => {
  const body = { type: "bash_task", cwd: "/", sealedEnvironment: { BLANKET_CALLER: text } };
  expect(() => parseSubmission(body)).toThrow(
    expect.objectContaining({ code: "FIELD_INVALID", details: { field: "sealedEnvironment" } }),
  );
});
