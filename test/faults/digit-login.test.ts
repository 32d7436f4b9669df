/**
 * Goal: a login of only digits, such as a student number, is not mistaken for a uid.
 * Method: the real `getent` and `id`, in a mount namespace with an /etc/passwd of its own.
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "vitest";

import { needsMounts } from "../support/needs.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const accounts = new URL("../../src/config/accounts.ts", import.meta.url);
const program = `
const { findAccount } = await import(process.argv[1]);
const found = await Promise.all(JSON.parse(process.argv[2]).map((user) => findAccount(user)));
console.log(JSON.stringify(found.map((account) => account?.name ?? null)));`;

it("a name is looked up as a name, and a number as a uid", { tags: "smoke" }, async () => {
  needsMounts();
  const passwd = join(await tempDirectory(), "passwd");
  const users = ["20231234:x:5001:5001", "5003:x:5002:5002", "ada:x:5003:5003"];
  writeFileSync(passwd, users.map((user) => `${user}::/:/bin/sh\n`).join(""));
  const withPasswd = ["-m", "sh", "-c", 'mount --bind "$0" /etc/passwd && exec "$@"', passwd];
  const wanted = JSON.stringify(["20231234", "5003", 5003, "5001", "20239999", 20_231_234]);
  const node = [process.execPath, "--input-type=module", "-e", program, accounts.href, wanted];
  const output = execFileSync("unshare", [...withPasswd, ...node], { encoding: "utf8" });
  expect(JSON.parse(output)).toEqual(["20231234", "5003", "ada", "20231234", null, null]);
});
