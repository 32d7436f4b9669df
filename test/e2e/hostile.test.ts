/**
 * Goal: whoever can reach a node, or runs a task on it, gets nothing that is not theirs and breaks
 * nothing: by one way of each kind. What a part refuses in detail is tested with that part.
 * Method: a real node, asked by curl; archives are made by tar; a file beside the node's data is
 * what all of them are after.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { createCli, type Cli } from "../support/cli.ts";
import { needs } from "../support/needs.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { shell } from "../support/shell.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const hushed = "hush-hush";

let place: string;
let node: TestNode;
let cli: Cli;
let ended: string;

beforeAll(async () => {
  place = mkdtempSync(join(tmpdir(), "blanket-hostile-"));
  writeFileSync(join(place, "secret"), hushed);
  writeFileSync(join(place, "large"), "x".repeat(600_000));
  writeFileSync(join(place, "deep"), "[".repeat(250_000) + "]".repeat(250_000));
  const dataDirectory = join(place, "data");
  mkdirSync(dataDirectory);
  node = await startTestNode({ dataDirectory });
  cli = createCli(node.url);
  ended = await ran("echo '<script>alert(1)</script>' > page.html");
});

afterAll(async () => {
  expect((await node.request("GET", "/health/ready")).status).toBe(200);
  expect(readdirSync(place).toSorted()).toEqual(["data", "deep", "large", "secret"]);
  expect(node.output()).not.toMatch(/"level":"error"/);
  await node.dispose();
  rmSync(place, { recursive: true });
});

/** A task whose command has run. */
async function ran(command: string): Promise<string> {
  const id = await cli.submitted("bash_task", "-e", `DEFAULT_COMMAND=${command}`);
  await node.reaches(id, "SUCCESS");
  return id;
}

/** What curl prints of a request: `$URL` is the node, `$ID` a task that has ended. */
async function curl(args: string): Promise<string> {
  needs("curl");
  const { out } = await shell(`curl -s --path-as-is ${args}`, {
    URL: node.url,
    ID: ended,
    PLACE: place,
  });
  return out;
}

const task = `-d '{"type": "echo_task"}' $URL/task/`;
const form = `-F 'data={"type": "echo_task"}'`;

describe("a request is refused", () => {
  it.each([
    ["from a page of another site", `-H 'Origin: http://evil.example' ${task}`, 403],
    ["from a form there", `-H 'Sec-Fetch-Site: cross-site' ${task}`, 403],
    ["for a name that was rebound", `-H 'Host: evil.example' ${task}`, 421],
    ["for a file outside of the results", "$URL/results/$ID/../../../secret", 404],
    ["for one, in other words", "$URL/results/$ID/..%2f..%2f..%2fsecret", 404],
    ["with a file for another place", `${form} -F '../../../up=@/etc/hostname' $URL/task/`, 400],
    ["that splits headers", "$URL/task/x%0d%0aSet-Cookie:%20a=b", 404],
    ["whose body is too long", "-d @$PLACE/large $URL/task/", 413],
    ["whose body is too deep", "-d @$PLACE/deep $URL/task/bulk", 400],
    ["whose address is too long", `$URL/task/$(printf 'x%.0s' {1..20000})`, 431],
    ["whose headers are too long", `-H "X: $(printf 'x%.0s' {1..20000})" $URL/task/`, 431],
    [
      "whose field has too long a name",
      `${form} -F "$(printf 'x%.0s' {1..2000})=@/etc/hostname" $URL/task/`,
      400,
    ],
    [
      "with too many files",
      `${form} $(printf -- '-F f%s=@/etc/hostname ' {1..101}) $URL/task/`,
      413,
    ],
  ])("%s", async (_how, args, status) => {
    const count = () => curl('"$URL/task/?count=1"');
    const before = await count();
    const answer = await curl(`-i ${args}`);
    expect(answer).toMatch(new RegExp(`^HTTP/1.1 ${status} [^]*"error":".+[.?]","code":"[A-Z_]+"`));
    expect(answer).not.toMatch(new RegExp(`${hushed}|^set-cookie`, "im"));
    expect(await count()).toBe(before);
  });

  it("for whoever guesses tokens, soon without a look at them", async () => {
    const guess = `-o /dev/null -w '%{http_code} ' -H 'X-Forwarded-For: 192.0.2.7' -H "Authorization: Bearer $RANDOM" $URL/task/`;
    const statuses: string[] = [];
    for (let tries = 0; tries < 12; tries += 1) statuses.push((await curl(guess)).trim());
    expect(statuses).toEqual([...Array<string>(10).fill("401"), "429", "429"]);
  });
});

describe("what a task leaves", () => {
  it("runs nothing in a browser", async () => {
    const answer = await curl("-i $URL/results/$ID/page.html");
    expect(answer).toMatch(/^content-security-policy: sandbox; default-src 'none'\r$/im);
    expect(answer).toMatch(/^content-type: application\/octet-stream\r$/im);
  });

  it("is no page, no header and no event, whatever it prints", async () => {
    const script = "<script>alert(1)</script>";
    const printed = `${script}\r\n\r\nSet-Cookie: a=b\n\nevent: end\nid: 9\r\revent: end\rretry: 1\n`;
    const id = await ran(`printf ${JSON.stringify(printed)}`);
    for (const path of [
      `/task/${id}/log/raw`,
      `/task/${id}/log/tail`,
      `/results/${id}/blanket.stdout.log`,
    ]) {
      const answer = await node.request("GET", path);
      expect(Object.fromEntries(answer.headers)).toMatchObject({
        "content-type": "text/plain; charset=utf-8",
        "content-security-policy": "sandbox; default-src 'none'",
        "x-content-type-options": "nosniff",
      });
      expect(answer.headers.has("set-cookie")).toBe(false);
      expect(await answer.text()).toBe(printed);
    }
    for (const query of ["stream=stdout", "stream=both", "follow=true"]) {
      const answer = await node.request("GET", `/task/${id}/log?${query}`);
      expect(answer.headers.get("content-type")).toBe("text/event-stream; charset=utf-8");
      expect(answer.headers.get("x-content-type-options")).toBe("nosniff");
      const lines = (await answer.text()).split(/\r\n|\r|\n/);
      expect(lines).toContain(`data: ${script}`);
      const others = lines.filter(
        (line) => !/^(?::?|data: .*|event: stdout|id: \d\d(?:-0)?)$/.test(line),
      );
      expect(others).toEqual(["event: end"]);
    }
  });

  it("leads nowhere, be it a link in the place of its log", async () => {
    const links = ["blanket.stdout.log", "blanket.progress", "link"];
    const command = links.map((name) => `ln -sf ${place}/secret ${name}`).join(" && ");
    const id = await ran(`${command} && ln -s ${place} up`);
    const paths = ["log", "log/raw", "log/tail"].map((name) => `/task/${id}/${name}`);
    for (const path of [...paths, `/results/${id}/link`, `/results/${id}/up/secret`]) {
      expect(await (await node.request("GET", path)).text()).not.toContain(hushed);
    }
    const got = join(await tempDirectory(), "got");
    expect(await cli.blanket("get", id, got)).toMatchObject({
      code: 1,
      err: expect.stringContaining(`left out up: it is a link to ${place}, outside the directory`),
    });
    expect(["link", "up"].filter((name) => existsSync(join(got, name)))).toEqual([]);
  });
});

it("an import is refused if its archive has a path outside the directory", async () => {
  needs("tar", "gzip");
  const line = (await curl("$URL/task/export")).split("\n").find((each) => each.includes(ended));
  const id = `${ended.slice(0, -4)}${ended.endsWith("0000") ? "0001" : "0000"}`;
  const made = await tempDirectory();
  writeFileSync(join(made, "line"), (line ?? "").replaceAll(ended, id));
  const tar = `tar -C ${place} --transform 's,^secret,../../../up,' -P -czf ${made}/a.tar.gz secret`;
  expect((await shell(tar)).code).toBe(0);
  const answer = await curl(
    `-F 'data=<${made}/line' -F '${id}.tar.gz=@${made}/a.tar.gz' $URL/task/import`,
  );
  expect(JSON.parse(answer)).toMatchObject({
    code: "UPLOAD_INVALID",
    details: { path: "../../../up" },
  });
  expect((await node.request("GET", `/task/${id}`)).status).toBe(404);
  expect(readFileSync(join(place, "secret"), "utf8")).toBe(hushed);
});
