import type { Log } from "../../../src/ports/log.ts";
import type { Trace } from "../trace.ts";

export function traceLog(trace: Trace, name: string): Log {
  const say = (message: string, fields: object = {}): void => {
    trace.note(name, `  ${message}`, () => JSON.stringify(fields));
  };
  return { debug: say, info: say, warn: say, error: say };
}

export const commonOptions = {
  baseEnvironment: {},
  uploadBytesMax: 100_000,
  logBytesMax: 1_000_000,
  retention: {},
  daemonPid: 4_242,
  packRunner: { argv: ["pack-runner"], environment: {} },

  joinToken: () => "token",
  version: { version: "0", commit: null, node: "v24", platform: "simulation" },
  config: {},
};
