/** Goal: keys are masked in output, and ordinary values are not. */
import { createHash } from "node:crypto";

import { assert, dictionary, oneof, property, string, constantFrom, uint8Array } from "fast-check";
import { expect, test } from "vitest";

import { hiddenValues, maskResult } from "../../../../src/core/task-type/hidden-values.ts";

const key = "hf_0123456789abcdef";

test.each([
  ["HF_TOKEN", key],
  ["OPENAI_API_KEY", "sk-0123456789abcdef"],
  ["DB_PASS", "CorrectHorseBatteryStaple"],
  ["AWS_SECRET_ACCESS_KEY", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"],
  ["AWS_SECRET_ACCESS_KEY", "/JalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"],
  ["REFRESH_TOKEN", "1//0gAb3dEf-hIjK_lMn0pQr"],
  ["HOOK_SECRET", "https://chat.example.com/services/T024/x7Gq9LmZ2pRw"],
  ["DB_PASSWORD", "Tr0ub4dor3"],
  ["PGPASSWORD", "open-sesame"],
  ["MYSQL_PWD", "hunter2hunter"],
  ["BLANKET_TOKEN", key],
  ["BLANKET_SUBMITTER_TOKEN", key],
])("%s=%s is masked", (name, value) => {
  expect(hiddenValues({ [name]: value })).toEqual([value]);
});

test.each([
  ["MAX_TOKENS", "4096"],
  ["SORT_KEY", "validation_loss"],
  ["SORT_KEY", "validation_accuracy"],
  ["TOKENIZER", "bert-base-uncased"],
  ["SSH_KEY", "/home/ada/.ssh/id"],
  ["SSH_KEY", "~/.ssh/id_ed25519_deploy"],
  ["SSH_KEY", "/Users/Ada/Documents/Projects/keys/deploy"],
  ["KEY_FILE", "id_ed25519_deploy.pem"],
  ["S3_KEY", "data/2024/train-00001.parquet"],
  ["TOKEN_MODEL", "meta-llama/Llama-3.1-8B-Instruct"],
  ["TOKEN_URL", "https://login.example.com/oauth2/token"],
  ["PWD", "/home/ada/Run2024/x7Gq9LmZ2pRw"],
  ["DB_PASSWORD", "Postgres"],
  ["PASSWORD_ROUNDS", "10000000"],
  ["PASSWORD_FILE", "/run/db1"],
  ["PASSWORD_HASH", "argon2id"],
  ["SORT_KEY", "top5_error"],
  ["COMMIT", "0123456789abcdef0123"],
  ["DATABASE_URL", "postgres://postgres:postgres@db/shop"],
  ["BLANKET_TASK_TOKEN", key],
])("%s=%s is not masked", (name, value) => {
  expect(hiddenValues({ [name]: value })).toEqual([]);
});

test.each([
  ["DATABASE_URL", `postgres://ada:${key}@db/shop`, [key]],
  ["DATABASE_URL", `db://ada:${key}%2F@db`, [`${key}%2F`, `${key}/`]],
  ["DATABASE_URL", "db://ada:Tr0ub4dor3@db", ["Tr0ub4dor3"]],
  ["AUTHORIZATION", `Bearer ${key}`, [`Bearer ${key}`, key]],
  ["TLS_KEY", `-----BEGIN PRIVATE KEY-----\n${key}\n`, [key]],
  ["BLANKET_ITEM", `RATE=0.1 TOKEN=${key} SEED=1`, [key]],
])("%s=%j is masked in parts", (name, value, parts) => {
  expect(hiddenValues({ [name]: value })).toEqual(parts);
});

test("a random key in base64 is masked", async () => {
  const random = uint8Array({ minLength: 1 }).map((seed) =>
    createHash("sha256").update(seed).digest("base64").slice(0, 40),
  );
  await assert(
    property(random, (value) => {
      expect(hiddenValues({ SECRET: value })).toEqual([value]);
    }),
  );
});

test("no result is short, or has a line break", async () => {
  const text = string({ unit: oneof(constantFrom("\n", " ", "://", ":", "@", "%2", key)) });
  await assert(
    property(dictionary(constantFrom("KEY", "URL", "BLANKET_ITEM"), text), (environment) => {
      expect(hiddenValues(environment).filter((value) => !/^[^\n]{8,}$/.test(value))).toEqual([]);
    }),
  );
});

test("a result is shown without the key, and otherwise whole", () => {
  const result = { URL: `https://hub/?t=${key}`, METRIC: "validation_loss" };
  expect(maskResult(result, { HF_TOKEN: key, SORT_KEY: "validation_loss" })).toEqual({
    URL: "https://hub/?t=***",
    METRIC: "validation_loss",
  });
});
