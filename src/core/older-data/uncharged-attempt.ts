// Releases before 0.5.0 did not count hours, so they journaled an attempt without its charge.

/** What an attempt costs. `ofTask` derives that from the task's record, if the node has it. */
export function journaledCharge<Charge>(
  entry: { readonly charge?: Charge },
  ofTask: () => Charge | undefined,
): Charge | undefined {
  return entry.charge ?? ofTask();
}
