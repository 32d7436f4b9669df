const longMs = 3_600_000;

/**
 * Keeps the process running until `work` settles. The clock's timers do not, so while no socket is
 * open, a step that waits for a timer would end the process.
 */
export async function keepAlive<T>(work: Promise<T>): Promise<T> {
  const timer = setInterval(() => undefined, longMs);
  try {
    return await work;
  } finally {
    clearInterval(timer);
  }
}
