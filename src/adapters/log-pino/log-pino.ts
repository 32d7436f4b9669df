import { isatty } from "node:tty";

import { pino, stdTimeFunctions, type Logger } from "pino";

import type { Log, LogFields } from "../../ports/log.ts";
import { createLineWriter, type LineWriter } from "./line-writer.ts";
import { shownFields } from "./shown-fields.ts";
import { textLine } from "./text-line.ts";

export interface PinoLogOptions {
  /** Minimum level to log. */
  readonly level: keyof Log;
  /** Defaults to standard error. */
  readonly destination?: LineWriter;
  /** Defaults to text when logging to a terminal, and to JSON otherwise. */
  readonly format?: "json" | "text";
}

const standardError = 2;
/** The node's log. Secrets are masked by field name, and the size of each line is bounded. */
export function createPinoLog(options: PinoLogOptions): Log {
  const { level, format = preferredFormat(options) } = options;
  const destination = options.destination ?? createLineWriter(standardError, tellDropped);
  const logger = pino(
    {
      level,
      base: null,
      messageKey: "message",
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    format === "json" ? destination : { write: (json) => destination.write(textLine(json)) },
  );

  function tellDropped(lines: number): void {
    logger.warn({ lines }, "dropped log lines because the reader was not keeping up");
  }

  return {
    debug: writer(logger, "debug"),
    info: writer(logger, "info"),
    warn: writer(logger, "warn"),
    error: writer(logger, "error"),
  };
}

function preferredFormat({ destination }: PinoLogOptions): "json" | "text" {
  return destination === undefined && isatty(standardError) ? "text" : "json";
}

function writer(logger: Logger, level: keyof Log) {
  return (message: string, fields: LogFields = {}): void => {
    if (logger.isLevelEnabled(level)) logger[level](shownFields(fields), message);
  };
}
