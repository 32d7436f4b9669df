import { limits } from "../../core/limits.ts";

export interface SilenceOptions {
  readonly silenceMsMax: number;
  /** Called with true after three missed pings, and with false at the next frame. */
  readonly onChange: (isSilent: boolean) => void;
  readonly giveUp: () => void;
}

export interface SilenceWatch {
  /** A frame has arrived. Silence does not count until `listen`, while the caller is busy. */
  heard(): void;
  listen(): void;
  stop(): void;
}

const tickMs = 1_000;

/** Counts ticks instead of reading a clock, so time in suspension or after Ctrl-Z is left out. */
export function watchSilence({ silenceMsMax, onChange, giveUp }: SilenceOptions): SilenceWatch {
  let silentMs = 0;
  let isListening = true;
  let isSilent = false;
  const timer = setInterval(() => {
    if (!isListening) return;
    silentMs += tickMs;
    if (silentMs > silenceMsMax) return giveUp();
    if (isSilent || silentMs <= 3 * limits.streamPingMs) return;
    isSilent = true;
    onChange(true);
  }, tickMs);
  // The socket keeps the process alive, unless its reader has abandoned it.
  timer.unref();
  return {
    heard() {
      silentMs = 0;
      isListening = false;
      if (isSilent) onChange(false);
      isSilent = false;
    },
    listen: () => void (isListening = true),
    stop: () => clearInterval(timer),
  };
}
