/** Goal: the right cluster gets the right token, and no stored token is lost or shown. */
import {
  lstatSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";

import { expect, test, vi } from "vitest";

import { answerLine } from "../../../src/cli/complete/answer-line.ts";
import { changeContexts } from "../../../src/cli/connect/change-contexts.ts";
import { createClient } from "../../../src/client/client.ts";
import { contextsPath, readContexts } from "../../../src/client/connect/contexts.ts";
import { resolveSettings } from "../../../src/client/connect/settings.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const contexts = { lab: { urls: ["a:1", "b:1"], token: "SECRET" }, home: { urls: ["h:1"] } };
const good = JSON.stringify({ version: 1, current: "lab", contexts, later: true });

async function stored(text = good): Promise<string> {
  const path = join(await tempDirectory(), "contexts.json");
  writeFileSync(path, text);
  return path;
}

test.each([
  [{}, {}, "a:1,b:1", "SECRET"],
  [{}, { BLANKET_URL: "", BLANKET_CONTEXT: "" }, "a:1,b:1", "SECRET"],
  [{}, { BLANKET_TOKEN: "t" }, "a:1,b:1", "t"],
  [{ url: "x:1" }, {}, "x:1", undefined],
  [{}, { BLANKET_URL: "x:1", BLANKET_CONTEXT: "lab" }, "x:1", undefined],
  [{}, { BLANKET_CONTEXT: "home" }, "h:1", undefined],
  [{ context: "home" }, { BLANKET_URL: "x:1", BLANKET_TOKEN: "t" }, "h:1", undefined],
  [{ context: "lab", url: "http://b:1/" }, {}, "http://b:1/", "SECRET"],
  [{ context: "local" }, {}, "configured", undefined],
  [{}, { BLANKET_TASK_ID: "1", BLANKET_CONTEXT: "lab" }, "configured", undefined],
])("%j with %j reaches %s with the token %s", async (given, variables, url, token) => {
  const environment = { ...variables, BLANKET_CONTEXTS_FILE: await stored() };
  expect(resolveSettings(given, environment, () => "configured")).toMatchObject({ url, token });
});

test.each([
  [{ context: "lab", url: "a:1,x:1" }, "http://x:1 is not an address of the context lab"],
  [{ context: "__proto__" }, 'no context "__proto__"'],
  [{ url: "a:1,ftp://b,c:1" }, '"ftp://b" is not'],
  [{ url: "," }, '"" is not'],
  [{ url: "ssh://-oBatchMode" }, '"ssh://-oBatchMode" is not'],
  [{ url: "ssh://ada@a,ada@b" }, '"ssh://ada@a,ada@b" is not'],
  [{ url: "ssh://ada:word@a" }, '"ssh://***@a" is not'],
  [{ url: "ssh://a/70000" }, '"ssh://a/70000" is not'],
])("%j is refused", async (options, message) => {
  const environment = { BLANKET_CONTEXTS_FILE: await stored() };
  expect(() => createClient({ ...options, environment })).toThrow(message);
});

test("a client without options and the shell's completion find the contexts", async () => {
  vi.stubEnv("BLANKET_CONTEXTS_FILE", await stored()).stubEnv("BLANKET_URL", "");
  try {
    expect(createClient().urls).toEqual(["http://a:1", "http://b:1"]);
    expect(await answerLine("blanket context use l", process.env)).toBe("lab\t\nlocal\t\n");
  } finally {
    vi.unstubAllEnvs();
  }
});

test.each([
  ['http = "0.0.0.0:9001"', {}, "http://127.0.0.1:9001"],
  ['http = 9001\ntls_cert = "cert.pem"', {}, "https://127.0.0.1:9001"],
  ["http = 9001", { BLANKET_HTTP: "9002" }, "http://127.0.0.1:9002"],
  ["damaged", { BLANKET_URL: "x:1" }, "http://x:1"],
  ["", {}, "http://127.0.0.1:8773"],
])("a client with the node's config %j and %j uses %s", async (toml, variables, url) => {
  const path = join(await tempDirectory(), "blanket.toml");
  writeFileSync(path, toml);
  expect(createClient({ environment: { ...variables, BLANKET_CONFIG: path } }).url).toBe(url);
});

test("the file is never looked for in the working directory", () => {
  expect(contextsPath({ HOME: "/h", XDG_CONFIG_HOME: "/x" })).toBe("/x/blanket/contexts.json");
  expect(contextsPath({ HOME: "/h", XDG_CONFIG_HOME: "x" })).toBe(
    "/h/.config/blanket/contexts.json",
  );
  expect(contextsPath({ HOME: "" })).toBeUndefined();
});

test.each([
  good.slice(0, -9),
  good.replace('"SECRET"', "SECRET"),
  good.replace("1", "2"),
  good.replace('["h:1"]', "[]"),
  "\0".repeat(64),
])("the damaged file %j is named, kept and can be bypassed", async (text) => {
  const path = await stored(text);
  const change = changeContexts(path, (file) => file);
  await expect(change).rejects.toThrow(path);
  await expect(change).rejects.not.toThrow("SECRET");
  expect([readFileSync(path, "utf8"), readdirSync(dirname(path))]).toEqual([
    text,
    ["contexts.json"],
  ]);
  expect(resolveSettings({ url: "x:1" }, { BLANKET_CONTEXTS_FILE: path }).url).toBe("x:1");
});

test("concurrent changes keep each other, unknown keys and a link", async () => {
  const path = await stored();
  const link = `${path}.link`;
  symlinkSync(path, link);
  const added = { a: contexts.lab, b: contexts.lab, c: contexts.home };
  await Promise.all(
    Object.entries(added).map(([name, context]) =>
      changeContexts(link, (file) => ({
        ...file,
        contexts: { ...file.contexts, [name]: context },
      })),
    ),
  );
  expect(readContexts(path)).toMatchObject({ later: true, contexts: { ...contexts, ...added } });
  expect([statSync(path).mode & 0o777, lstatSync(link).isSymbolicLink()]).toEqual([0o600, true]);
});
