/** The source of randomness. The simulator substitutes a seeded one. */
export interface Random {
  /** Uniform in [0, 1). */
  float(): number;
  /** `length` unpredictable bytes. */
  bytes(length: number): Uint8Array;
}
