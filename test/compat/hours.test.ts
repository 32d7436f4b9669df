import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { tempDirectory } from "../support/temp-directory.ts";
import { current, releasesSince, runCli, startNode } from "./support/builds.ts";

const builds = releasesSince("0.4.0").slice(0, 1);
const since = ["ls", "owners", "--since", "1d", "--json"];
const cli = (build, { url }, ...args) => runCli(build, args, { BLANKET_URL: url });

async function start(build, options = {}) {
  const node = await startNode(build, options);
  onTestFinished(() => node.dispose());
  return node;
}

test.runIf(process.env["BLANKET_SUITES"] === "all").each(builds)(
  "hours survive a backup by the CLI of $version, and a rollback to it",
  async (release) => {
    const [source, target, old] = await Promise.all(
      [current, current, release].map((build) => start(build)),
    );
    await cli(current, source, "run", "--follow", "--", "sleep 0.1");
    const { out } = await cli(current, source, ...since);
    expect(JSON.parse(out)).toHaveLength(1);
    const file = join(await tempDirectory(), "backup");
    expect(await cli(release, source, "backup", file)).toMatchObject({ code: 0 });
    expect(await cli(release, target, "restore", file)).toMatchObject({ code: 0 });
    expect(await cli(current, target, ...since)).toEqual({ code: 0, out, err: "" });
    const tooOld = { err: expect.stringContaining("too old") };
    expect(await cli(current, old, "restore", file)).toMatchObject({ code: 0, ...tooOld });

    const { dataDirectory } = source;
    await source.kill("SIGTERM");
    const rolledBack = await start(release, { dataDirectory });
    expect(await cli(current, rolledBack, ...since.slice(0, -1))).toMatchObject({
      code: 5,
      out: "",
      ...tooOld,
    });
    await rolledBack.kill("SIGTERM");
    const upgraded = await start(current, { dataDirectory });
    const err = expect.stringContaining("an older version");
    expect(await cli(current, upgraded, ...since)).toEqual({ code: 0, out, err });
  },
);
