/**
 * Goal: an edit arrives at the product as it was meant, with the revision that it is for, and what
 * can't be one gets a sentence. Method: real requests against a fake product, which keeps edits and
 * files.
 */
import { request } from "node:http";

import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";

import { eventually } from "../../support/eventually.ts";
import { multipartBody, startRest, type Rest } from "../../support/rest.ts";
import { shownTask } from "../../support/shown.ts";

const waiting = shownTask({ revision: 3 });
const path = `/task/${waiting.id}`;

let rest: Rest;
beforeAll(async () => {
  rest = await startRest({ uploadBytesMax: 1_000_000 });
});
beforeEach(() => rest.control.put(waiting));
afterAll(() => rest.stop());

describe("PATCH /task/:id", () => {
  it("takes every field, and null where it takes something back", async () => {
    const body = {
      environment: { A: 5, B: null, C: "" },
      tags: "gpu, linux",
      priority: 2,
      notBefore: 1_764_000_000,
      expires: null,
      timeout: "1h",
      onLost: "rerun",
      files: { "old.csv": null },
    };
    const answer = await rest.ask("PATCH", path, { body: JSON.stringify(body) });
    expect(answer).toMatchObject({ status: 200, headers: { etag: '"4"' } });
    expect(answer.json()).toMatchObject({ id: waiting.id, revision: 4 });
    expect(rest.control.edits.at(-1)).toEqual({
      environment: { A: "5", B: null, C: "" },
      tags: ["gpu", "linux"],
      priority: 2,
      notBefore: 1_764_000_000_000,
      expires: null,
      timeoutMs: 3_600_000,
      onLost: "rerun",
      removedFiles: ["old.csv"],
      files: [],
    });
  });

  it("takes new files with a form", async () => {
    const form = multipartBody([
      { name: "data", content: '{"priority": 1}' },
      { name: "in/a.csv", content: "a,b", filename: "a.csv" },
    ]);
    expect((await rest.ask("PATCH", path, form)).status).toBe(200);
    expect(rest.control.edits.at(-1)).toMatchObject({
      priority: 1,
      files: [{ path: "in/a.csv", sizeBytes: 3 }],
    });
  });

  it.each([
    ["", "BODY_MALFORMED", /is empty; send JSON/],
    ["[]", "BODY_MALFORMED", /must be a JSON object/],
    ['{"type": "other"}', "FIELD_INVALID", /type cannot be changed/],
    ['{"priorty": 1}', "FIELD_INVALID", /did you mean priority/],
    ['{"priority": null}', "FIELD_INVALID", /must be an integer/],
    ['{"notBefore": "soon"}', "FIELD_INVALID", /valid time/],
    ['{"timeout": "soon"}', "FIELD_INVALID", /valid duration/],
    ['{"environment": {"A": {}}}', "ENVIRONMENT_INVALID", /environment\.A/],
    ['{"environment": {"1": null}}', "ENVIRONMENT_INVALID", /not a valid variable name/],
    ['{"files": {"a": "b"}}', "FIELD_INVALID", /files/],
  ])("refuses %s", async (body, code, sentence) => {
    const answer = await rest.ask("PATCH", path, { body });
    expect([answer.status, answer.json()]).toMatchObject([400, { code }]);
    expect(answer.text).toMatch(sentence);
  });
});

describe("PUT /task/:id/schedule", () => {
  const put = (body: string) => rest.ask("PUT", `${path}/schedule`, { body });

  it("changes when the task may start, and nothing else", async () => {
    expect(await put('{"notBefore": 1764000000}')).toMatchObject({ headers: { etag: '"4"' } });
    expect(rest.control.edits.at(-1)).toEqual({ notBefore: 1_764_000_000_000 });
    expect((await put('{"notBefore": null}')).status).toBe(200);
    expect(rest.control.edits.at(-1)).toEqual({ notBefore: null });
  });

  it.each([
    ["", /notBefore/],
    ['{"notBefore": "soon"}', /valid time/],
    ['{"notBefore": null, "priority": 1}', /priority/],
  ])("refuses %j", async (body, sentence) => {
    const answer = await put(body);
    expect([answer.status, answer.json()]).toMatchObject([400, { code: "FIELD_INVALID" }]);
    expect(answer.text).toMatch(sentence);
  });
});

describe("If-Match", () => {
  it("is the ETag of the task as it was seen", async () => {
    const { headers } = await rest.ask("GET", path);
    expect(headers.etag).toBe('"3"');
    const edit = async (match: string) =>
      (await rest.ask("PATCH", path, { body: "{}", headers: { "if-match": match } })).status;
    expect(await edit(headers.etag ?? "")).toBe(200);
    expect(await edit(headers.etag ?? "")).toBe(412);
    expect(await edit('"1", W/"4"')).toBe(200);
    expect(await edit("*")).toBe(200);
    expect(await edit('"other"')).toBe(412);
  });
});

describe("/task/:id/files/*", () => {
  const at = `${path}/files/in/data.csv`;

  it("stores a body as it comes, gives it back, also in part, and removes it", async () => {
    const body = Uint8Array.from({ length: 700_000 }, (_, index) => (index * 7) % 256);
    const headers = { "content-type": "application/json" };
    const put = await rest.ask("PUT", at, { body, headers });
    expect(put).toMatchObject({ status: 200, headers: { etag: '"4"' } });
    const [file] = rest.control.edits.at(-1)?.files ?? [];
    expect(file).toMatchObject({ path: "in/data.csv", sizeBytes: 700_000 });
    const stored = rest.control.blobs.get(file?.sha256 ?? "") ?? new Uint8Array();
    expect(Buffer.compare(stored, body)).toBe(0);
    const part = await rest.ask("GET", at, { headers: { range: "bytes=0-3" } });
    expect(part).toMatchObject({ status: 206, headers: { "content-length": "4" } });
    expect((await rest.ask("DELETE", at)).status).toBe(200);
    expect(rest.control.edits.at(-1)).toEqual({ removedFiles: ["in/data.csv"] });
  });

  it("takes an empty file", async () => {
    expect((await rest.ask("PUT", at)).status).toBe(200);
    expect(rest.control.edits.at(-1)?.files).toMatchObject([{ sizeBytes: 0 }]);
  });

  it("has nothing of a file that breaks off, and that is no fault of the node", async () => {
    const headers = { "content-length": "9" };
    const sent = request({ port: rest.port, method: "PUT", path: at, headers });
    sent.on("error", () => undefined);
    sent.write("half");
    await eventually("it has been begun", () => rest.control.brokenUploads > 0);
    sent.destroy();
    const refused = () => rest.metrics.counted("requests_refused_total", ["UPLOAD_INVALID"]);
    const faults = () => rest.log.entries.filter(({ level }) => level === "error");
    await eventually("it has failed", () => refused() + faults().length > 0);
    expect([refused(), faults()]).toEqual([1, []]);
  });

  it("refuses a place outside, a form, and what is too large", async () => {
    const refusal = async (where: string, asked: Parameters<Rest["ask"]>[2]) => {
      const answer = await rest.ask("PUT", where, asked);
      return [answer.status, (answer.json() as { code: string }).code];
    };
    expect(await refusal(`${path}/files/%2e%2e/up`, {})).toEqual([400, "UPLOAD_INVALID"]);
    expect(await refusal(at, multipartBody([]))).toEqual([400, "UPLOAD_INVALID"]);
    const body = "x".repeat(1_000_001);
    expect(await refusal(at, { body })).toEqual([413, "UPLOAD_TOO_LARGE"]);
  });
});
