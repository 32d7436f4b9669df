import { caOf, type Settings } from "../../client/connect/settings.ts";
import type { ClientOptions } from "../../client/connect/transport.ts";
import { readPath } from "../../config/read-setting.ts";
import { readText } from "../../config/read-text.ts";
import { trustMachineCas } from "../../config/trusted-cas.ts";

/** The settings are final, so the client reads only the variables for proxies and ssh. */
export function clientOptions(settings: Settings, environment = process.env): ClientOptions {
  return {
    url: settings.url,
    token: settings.token,
    ca: caOf(settings, (path) => readText(readPath(path, "--ca", "."), (why) => why)),
    loadCas: () => trustMachineCas(environment),
    environment: { ...environment, BLANKET_TOKEN: undefined, BLANKET_CA: undefined },
  };
}
