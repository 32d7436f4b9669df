/**
 * Goal: a long list can be read to its end in pages, and takes little of a slow line. Method: a
 * live engine with some tasks, whose pages are followed by their `Link`; and answers of several
 * sizes, asked for with and without leave to compress them.
 */
import { gunzipSync } from "node:zlib";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { listTasks } from "../../../src/contract/routes/tasks.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { startLiveRest, type LiveRest } from "../../support/live-rest.ts";
import { startRest, type Rest } from "../../support/rest.ts";
import { shownTask } from "../../support/shown.ts";

describe("pages of tasks", () => {
  let live: LiveRest;
  beforeAll(async () => {
    live = await startLiveRest();
    for (let count = 0; count < 5; count += 1) await live.taskIn("WAITING");
  });
  afterAll(() => live.stop());

  async function follow(first: string): Promise<readonly (readonly string[])[]> {
    const pages: string[][] = [];
    let path: string | undefined = first;
    while (path !== undefined) {
      const answer = await live.ask("GET", path);
      pages.push((answer.json() as TaskView[]).map(({ id }) => id));
      path = /^<([^>]+)>; rel="next"$/.exec(String(answer.headers["link"] ?? ""))?.[1];
    }
    return pages;
  }

  it.each(["", "&reverseSort=true", "&states=WAITING&requiredTags=gpu"])(
    "lead from the first to the last, with %j",
    async (query) => {
      const [all = []] = await follow(`/task/?limit=100${query}`);
      expect(await follow(`/task?limit=2${query}`)).toEqual([
        all.slice(0, 2),
        all.slice(2, 4),
        all.slice(4),
      ]);
      expect(await follow(`/task/?limit=3&offset=1${query}`)).toEqual([
        all.slice(1, 4),
        all.slice(4),
      ]);
    },
  );
});

it("a minimal list shortens only the tasks that have started", async () => {
  const live = await startLiveRest();
  await live.taskIn("SUCCESS");
  await live.taskIn("WAITING");
  const whole = (await live.ask("GET", "/task/")).json();
  const brief = (await live.ask("GET", "/task/", { headers: { prefer: "return=minimal" } })).json();
  await live.stop();
  const named = listTasks.headers.properties.Prefer.description.match(/(?<=`)\w+(?=`)/g);
  const shortened = (task) => Object.fromEntries(named.map((field) => [field, task[field]]));
  expect(whole).toHaveLength(2);
  expect(brief).toEqual(whole.map((task) => (task.state === "SUCCESS" ? shortened(task) : task)));
});

describe("a long answer", () => {
  let rest: Rest;
  beforeAll(async () => {
    rest = await startRest();
    for (let count = 0; count < 40; count += 1) rest.control.put(shownTask({ id: `t${count}` }));
  });
  afterAll(() => rest.stop());

  async function encodingOf(method: string, path: string, accepted: string) {
    const headers = accepted === "" ? {} : { "accept-encoding": accepted };
    const message = await rest.open(method, path, { headers });
    message.resume();
    return message.headers["content-encoding"];
  }

  it.each(["gzip", "br, gzip;q=0.5", "deflate,GZIP , br", "*"])(
    "is compressed for %s",
    (accepted) => expect(encodingOf("GET", "/task/", accepted)).resolves.toBe("gzip"),
  );

  it.each(["", "br", "gzip;q=0", "gzip;q=0.0, br", "x-gzip"])(
    "is sent as it is for %j",
    (accepted) => expect(encodingOf("GET", "/task/", accepted)).resolves.toBeUndefined(),
  );

  it("is the same when it is unpacked, and told apart by caches", async () => {
    const plain = await rest.ask("GET", "/task/");
    const packed = await rest.open("GET", "/task/", { headers: { "accept-encoding": "gzip" } });
    const chunks = await packed.toArray();
    expect(gunzipSync(Buffer.concat(chunks as Buffer[])).toString()).toBe(plain.text);
    expect([plain.headers["vary"], packed.headers["vary"]]).toEqual(
      Array(2).fill("accept-encoding"),
    );
  });

  it("alone is: short ones and heads are sent as they are", async () => {
    expect(await encodingOf("GET", "/task/t1", "gzip")).toBeUndefined();
    expect(await encodingOf("HEAD", "/task/", "gzip")).toBeUndefined();
  });
});
