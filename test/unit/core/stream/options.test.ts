import { expect, test } from "vitest";

import { withStreamOptions } from "../../../../src/core/spec/stream-options.ts";

type Spec = Parameters<typeof withStreamOptions>[0];
const applied = (fields: Partial<Spec>) =>
  withStreamOptions({ retry: { attempts: 3 }, files: [], ...fields });

test.each<[string, Partial<Spec>]>([
  ["retries", { interactive: true, retries: 1 }],
  ["retries", { here: true, retries: 1 }],
  ["stdin", { interactive: true, stdin: "" }],
  ["tty", { tty: true, driver: "slurm" }],
  ["interactive", { here: true, driver: "slurm" }],
  ["ports", { ports: ["web"], driver: "slurm" }],
])("refuses %s in %j", (field, fields) => {
  expect(() => applied(fields)).toThrow(
    expect.objectContaining({ code: "FIELD_INVALID", details: { field } }),
  );
});

test("options that are off leave no trace", () => {
  const off = { tty: false, interactive: false, here: false, ports: [], driver: "slurm" };
  expect(applied(off)).toEqual({ retry: { attempts: 3 }, files: [], driver: "slurm" });
});

test("an interactive task has one attempt", () => {
  const expected = { interactive: true, retry: { attempts: 1 } };
  expect(applied({ here: true })).toMatchObject(expected);
  expect(applied({ tty: true }).retry.attempts).toBe(3);
});

test("a changed port replaces the resource of the old one", () => {
  const first = applied({ ports: ["web=80", "any"], resources: { gpus: 1 } });
  expect(first.resources).toEqual({ gpus: 1, "port:80": 1 });
  expect(applied({ ...first, ports: ["web=81"] }).resources).toEqual({ gpus: 1, "port:81": 1 });
});
