import { BlanketError } from "../../core/errors.ts";
import type { EngineOptions } from "../base/ports.ts";

export function refused(message: string): BlanketError {
  return new BlanketError("STREAM_REFUSED", message);
}

export function assertAllowed({ allowExec, name }: EngineOptions): void {
  if (allowExec === false)
    throw refused(
      `${name} has allow_exec = false in its config; change that, or use \`blanket logs\`.`,
    );
}
