/**
 * Goal: people find every route, on the page that a node serves and in docs/rest.md, and the page
 * gives nothing to an attacker. Method: both are read and held against the OpenAPI document.
 */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import type { OpenapiDocument } from "../../../src/contract/openapi/document.ts";
import { readDescription, type DescribedOperation } from "../../support/description.ts";
import { startRest, type Answer, type Rest } from "../../support/rest.ts";

let rest: Rest;
let page: Answer;
let operations: readonly DescribedOperation[];
let fields: ReadonlySet<string>;
beforeAll(async () => {
  rest = await startRest();
  page = await rest.ask("GET", "/docs", { headers: { host: "rabbit:8773" } });
  const document = (await rest.ask("GET", "/openapi.json")).json() as OpenapiDocument;
  operations = readDescription(document).operations;
  fields = new Set(
    Object.values(document.components.schemas).flatMap(({ properties = {} }) =>
      Object.keys(properties),
    ),
  );
});
afterAll(() => rest.stop());

describe("the page", () => {
  it("shows every operation with a command to paste", () => {
    for (const { operation, path } of operations) {
      expect(page.text).toContain(`<details id="${operation.operationId}">`);
      expect(page.text).toContain(`<code>${path}</code>`);
    }
    expect(page.text).toContain("curl -X PUT rabbit:8773/task/8f991486/cancel");
    const upload = "rabbit:8773/results/8f991486/report.txt?attempt=1&#39; --data-binary @FILE";
    expect(page.text).toContain(`curl -X PUT &#39;${upload}`);
  });

  it("says of every operation which access token it takes", () => {
    const scopes = operations.map(({ name, operation: { security } }) => [name, security] as const);
    expect(Object.fromEntries(scopes)).toMatchObject({
      "GET /task/": [{ accessToken: ["read"] }, {}],
      "POST /task/": [{ accessToken: ["submit"] }, {}],
      "POST /token/": [{ accessToken: ["admin"] }, {}],
    });
    expect(page.text.match(/need an access token with scope/g)).toHaveLength(operations.length - 5);
    expect(page.text.match(/need no access token/g)).toHaveLength(5);
  });

  it("asks in its examples whom its reader has asked", async () => {
    const other = await rest.ask("GET", "/docs", { headers: { host: "[::1]:1" } });
    expect(other.text).toBe(page.text.replaceAll("rabbit:8773", "[::1]:1"));
  });

  it("groups the routes by subject, and leaves no section empty", () => {
    const sections = page.text.split("<h2 ").slice(1, -1);
    const sectionOf = (id: string) => sections.find((text) => text.includes(`id="${id}"`));
    expect(sections.filter((text) => !text.includes("<details"))).toEqual([]);
    expect(sectionOf("getTaskIdLog")).toContain(">Logs and results<");
    expect(sectionOf("postTaskIdLog")).toContain(">External workers<");
    expect(sectionOf("putTaskIdSchedule")).toContain(">Tasks<");
    expect(sectionOf("getSchedule")).toContain(">Schedules<");
  });

  it("has the colours and fonts of the web UI", () => {
    const tokens = readFileSync(new URL("../../../src/web/styles/tokens.css", import.meta.url));
    const variables = page.text.match(/^ {2}--.*;$/gm) ?? ["none"];
    expect(variables.filter((line) => !tokens.includes(line))).toEqual([]);
  });

  it("runs nothing, loads nothing, and is let do no more", () => {
    expect(page.text).not.toMatch(/<script|<link|<img|\ssrc=|\son\w+=|href="(?!#|openapi\.json")/);
    const style = /<style>([^]*)<\/style>/.exec(page.text)?.[1] ?? "";
    const hash = createHash("sha256").update(style).digest("base64");
    expect(page.headers["content-security-policy"]).toBe(
      `default-src 'none'; style-src 'sha256-${hash}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
    );
  });
});

/** A route as it may be written: with or without a query and a final slash. */
function plain(route: string): string {
  return route.replace(/\?.*/, "").replace(/\/$/, "");
}

function pageOf(name: string): string {
  return readFileSync(new URL(`../../../docs/${name}.md`, import.meta.url), "utf8");
}

function codesOf(markdown: string): readonly string[] {
  const prose = markdown.replaceAll(/^```.*?^```$/gms, "");
  return [...prose.matchAll(/`([^`]+)`/g)].map(([, code = ""]) => code);
}

function wordsOf(codes: readonly string[]): ReadonlySet<string> {
  return new Set(codes.flatMap((code) => code.split(/[^\w-]+/)));
}

describe("docs/rest.md", () => {
  const text = pageOf("rest");
  const codes = codesOf(text);

  it("names every route", () => {
    const missing = operations.filter(({ method, path }) => {
      const written = path.replace("{path}", "PATH").replaceAll(/\{(\w+)\}/g, ":$1");
      // Routes that differ in their last part alone share a row: `PUT …/pause`, `/resume`.
      const last = written.slice(written.lastIndexOf("/"));
      const isNamed = codes.some((code) => plain(code) === plain(`${method} ${written}`));
      return !isNamed && !codes.includes(last);
    });
    expect(missing.map(({ name }) => name)).toEqual([]);
  });

  it("names no route that is not there", () => {
    const written = codes.filter((code) => /^(?:GET|POST|PUT|PATCH|DELETE) \//.test(code));
    const strange = written.filter((code) => {
      const route = plain(code).replace("/ID", "/:id");
      return !operations.some(({ method, path }) => {
        const known = `${method} ${path}`.replaceAll(/\{\w+\}/g, ":id");
        return plain(known) === plain(route.replaceAll(/:\w+|PATH|\*/g, ":id"));
      });
    });
    expect(strange).toEqual([]);
  });

  it("names the status of every refusal, and no other", () => {
    const [, table = ""] = /\| status \| when \|\n(.*?)\n\n/s.exec(text) ?? [];
    const told = [...table.matchAll(/^\| ([\d, ]+) \|/gm)].flatMap(([, cell = ""]) =>
      cell.split(", "),
    );
    const given = operations.flatMap(({ operation }) => Object.keys(operation.responses));
    // Those two come before it is known which route is meant.
    const refusals = new Set(["408", "431", ...given].filter((status) => status >= "400"));
    expect(told.toSorted()).toEqual([...refusals].toSorted());
  });

  it("names every field of what is sent and answered", () => {
    const words = wordsOf([...codes, ...codesOf(pageOf("external-workers"))]);
    // Times come in both forms, which the page says once.
    const isTold = (field: string) => words.has(field) || words.has(field.replace(/At$/, "Ts"));
    expect([...fields].filter((field) => !isTold(field))).toEqual([]);
  });

  it("names every parameter", () => {
    const names = operations.flatMap(({ name, operation }) =>
      operation.parameters
        .filter((parameter) => parameter.in !== "path")
        .map((parameter) => ({ operation: name, parameter: parameter.name })),
    );
    const words = wordsOf(codes);
    expect(names.filter(({ parameter }) => !words.has(parameter))).toEqual([]);
  });
});
