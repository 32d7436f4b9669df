/**
 * A simulation makes much short-lived garbage, and spreads its time over thousands of functions.
 * These flags save CPU time that V8 would spend on collecting and compiling in other threads.
 */
export const simulationFlags = [
  "--min-semi-space-size=64",
  "--single-threaded-gc",
  "--no-flush-bytecode",
  "--invocation-count-for-turbofan=30000",
];
