/**
 * Goal: a secret that is set on one node reaches a task on another, and appears nowhere else.
 * @module-tag smoke
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli, type Cli } from "../support/cli.ts";
import { joinTestCluster, startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import type { TestNode } from "../support/node.ts";

needs("curl");

const value = "correct-horse-battery";
const types = {
  leaky: `secrets = ["DB_PASSWORD"]
command = '''
printf %s "$DB_PASSWORD" | wc -c
printf 'split: %s' "\${DB_PASSWORD:0:9}"; sleep 0.2; echo "\${DB_PASSWORD:9}"
echo "$DB_PASSWORD" >&2
curl -s -X PUT -G -d progress=5 --data-urlencode "note=$DB_PASSWORD" \\
  "$BLANKET_URL/task/$BLANKET_TASK_ID/progress" > /dev/null
curl -s "$BLANKET_URL/task/$BLANKET_TASK_ID" | grep -c -F '***'
'''`,
  reporting: `secrets = ["DB_PASSWORD"]
command = '''
echo "PICKLE=$(echo "a$DB_PASSWORD" | base64)" > "$BLANKET_OUTPUT"
[ -z "$URL" ] || echo "URL=$URL$DB_PASSWORD" >> "$BLANKET_OUTPUT"
'''`,
  exposed: `secrets = ["DB_PASSWORD"]\ncommand = "echo {{.DB_PASSWORD}}"`,
};

let directory: string;
let nodes: readonly TestNode[];
let cli: Cli;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "blanket-types-"));
  for (const [name, text] of Object.entries(types)) {
    writeFileSync(join(directory, `${name}.toml`), text);
  }
  const args = ["--types", directory];
  nodes = await startTestCluster(["rabbit", "otter", "badger"].map((name) => ({ name, args })));
  cli = createCli(nodes[0].url);
});

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.dispose()));
  rmSync(directory, { recursive: true });
});

function setSecret(name: string, input: string | Buffer) {
  const { child, ended } = cli.start(["secret", "set", name]);
  child.stdin.on("error", () => undefined).end(input);
  return ended;
}

test("a task on another node gets the value, which is masked and never stored in clear", async () => {
  const refused = await cli.blanket("submit", "leaky");
  expect(refused).toMatchObject({
    code: 2,
    err: expect.stringContaining("secret set DB_PASSWORD"),
  });
  expect(await setSecret("DB_PASSWORD", `${value}\n`)).toMatchObject({ code: 0, err: "" });

  const { id } = await nodes[1].submit({ type: "leaky", tags: ["node:badger"] });
  await nodes[0].reaches(id, "SUCCESS");
  const { out, err } = await cli.blanket("logs", id);
  expect(out).toContain(`${value.length}\n`);
  expect(out).toMatch(/^1$/m);
  expect(out).toContain("split: ***\n");
  expect(out + err).not.toContain(value);

  for (const node of nodes) {
    for (const path of ["/task/", "/secret/", "/task_type/", `/task/${id}`, "/config/"]) {
      expect(await (await node.request("GET", path)).text()).not.toContain(value);
    }
    expect(node.output()).not.toContain(value);
    expect(
      spawnSync("grep", [
        "-rlF",
        "-D",
        "skip",
        "--exclude=blanket.output",
        value,
        node.dataDirectory,
      ]).status,
    ).toBe(1);
  }
  expect(await cli.output("secret", "ls")).toMatch(
    /^DB_PASSWORD +\S+ ago by \S+ +leaky, ?reporting$/m,
  );
});

test("a secret fails a result, unless it is in the copy of a Python call's file", async () => {
  const { id } = await nodes[0].submit({ type: "reporting", environment: { URL: "db://" } });
  const { result, reason } = await nodes[0].reaches(id, "ERROR");
  expect(result).toBeNull();
  expect(reason).toContain("line 2 of $BLANKET_OUTPUT contains a secret");
  const call = await nodes[0].submit({ type: "reporting" });
  expect((await nodes[0].reaches(call.id, "SUCCESS")).result).toBeNull();
});

test("a task waits while its secret is deleted, and runs when it is set again", async () => {
  await setSecret("DB_PASSWORD", value);
  const { id } = await nodes[0].submit({ type: "leaky", tags: ["later"] });
  expect(await cli.blanket("secret", "rm", "DB_PASSWORD")).toMatchObject({ code: 0 });
  await nodes[0].request("PATCH", `/task/${id}`, { tags: [] });
  await eventually("the reason names the secret", async () => {
    const { state, reason } = await nodes[1].task(id);
    return state === "WAITING" && (reason ?? "").includes("secret DB_PASSWORD");
  });
  await eventually("every node is said to lack the secret", async () => {
    const { out } = await cli.blanket("why", id);
    return out.match(/lacks the secret DB_PASSWORD/g)?.length === 3;
  });
  await setSecret("DB_PASSWORD", "first line\nsecond line\n");
  await nodes[0].reaches(id, "SUCCESS");
  expect((await cli.blanket("logs", id)).out).toMatch(/^23$/m);
});

test("refuses input that would expose or misread a value", async () => {
  await setSecret("DB_PASSWORD", value);
  expect((await cli.blanket("validate", "exposed")).out).toContain('write "$DB_PASSWORD"');
  expect(await cli.blanket("submit", "leaky", "-e", "DB_PASSWORD=x")).toMatchObject({ code: 2 });
  for (const input of ["", "\n", Buffer.of(0xc3, 0x28), "abc\0def", "x".repeat(100_000)]) {
    expect(await setSecret("OTHER", input)).toMatchObject({ code: 2, out: "" });
  }
  for (const body of [value, `{"value": ["${value}"]}`, `{"${value}": ""}`]) {
    const response = await fetch(`${nodes[0].url}/secret/OTHER`, { method: "PUT", body });
    expect(response.status).toBe(400);
    expect(await response.text()).not.toContain(value);
  }
});

test("a node that joins after a rotation can read a secret from before it", async () => {
  await setSecret("DB_PASSWORD", value);
  expect(await cli.blanket("token", "rotate")).toMatchObject({ code: 0 });
  const fox = await joinTestCluster(nodes[1], { name: "fox", args: ["--types", directory] });
  nodes = [...nodes, fox];
  const { id } = await fox.submit({ type: "leaky", tags: ["node:fox"] });
  await Promise.all([fox, nodes[0]].map((node) => node.reaches(id, "SUCCESS")));
  expect((await cli.blanket("logs", id)).out).toContain(`${value.length}\n`);
});
