/**
 * Goal: a unit keeps the variables that its node would have used, and names those it leaves out.
 * Method: the plan and the text of the unit, for a given environment and config file.
 */
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";

import { expect, it } from "vitest";

import { planService } from "../../../../src/cli/service/plan-service.ts";
import { renderUnit } from "../../../../src/cli/service/unit-file.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

async function plan(environment: Record<string, string>, toml = "", isUser = true) {
  const config = join(await tempDirectory(), "blanket.toml");
  writeFileSync(config, toml);
  const options = { isUser, config, runAs: isUser ? undefined : "root", data: undefined };
  const { service, warnings } = await planService(options, environment);
  return { inherited: service.inherited, unit: renderUnit(service), said: warnings.join("\n") };
}

it("keeps masks, proxies, CAs and the variables that locate other programs", async () => {
  const kept = {
    CUDA_VISIBLE_DEVICES: "2,3",
    ROCR_VISIBLE_DEVICES: "",
    https_proxy: "http://proxy.lab:3128",
    NO_PROXY: ".lab",
    SSL_CERT_DIR: "/etc/a:/etc/b",
    DOCKER_HOST: "ssh://ada@otter",
    SLURM_CONF: "/opt/slurm.conf",
    TZ: "Europe/Oslo",
  };
  const others = { http_proxy: "", SSH_AUTH_SOCK: "/tmp/agent", SLURM_JWT: "hush" };
  const { inherited, unit, said } = await plan({ ...kept, ...others });
  expect(inherited).toEqual(kept);
  expect(unit).toContain('Environment="CUDA_VISIBLE_DEVICES=2,3"\n');
  expect(unit).toContain("Environment=ROCR_VISIBLE_DEVICES=\n");
  expect(said).toBe("");
});

it("records no path that depends on the working directory", async () => {
  const { inherited } = await plan({ SSL_CERT_FILE: "ca.pem", LD_LIBRARY_PATH: "/opt/lib::lib" });
  expect(inherited).toEqual({ SSL_CERT_FILE: resolve("ca.pem"), LD_LIBRARY_PATH: "/opt/lib" });
});

it.each([
  [{ https_proxy: "ada:hush@proxy.lab:3128" }, /https_proxy.*set proxy in/],
  [{ CONTAINER_HOST: "ssh://ada:hush@otter" }, /CONTAINER_HOST/],
  [{ AWS_KEY: "hush" }, /AWS_KEY/],
  [{ CUDA_VISIBLE_DEVICES: "1", SLURM_JOB_ID: "7" }, /CUDA_VISIBLE_DEVICES.*visible_gpus/],
  [{ DOCKER_HOST: "unix:///run/user/1000/docker.sock" }, /DOCKER_HOST.*--user/],
  [{ TZ: "a\nUser=root" }, /TZ/],
])("leaves out %o, and says so", async (environment, warning) => {
  const { inherited, unit, said } = await plan(environment, 'pass_environment = ["AWS_*"]', false);
  expect(inherited).toEqual({});
  expect(said).toMatch(warning);
  expect(unit + said).not.toContain("hush");
});

it("needs no proxy variable if the config file has the key", async () => {
  const planned = await plan({ https_proxy: "ada:hush@old:1" }, 'proxy = "http://new:1"');
  expect(planned).toMatchObject({ inherited: {}, said: "" });
});
