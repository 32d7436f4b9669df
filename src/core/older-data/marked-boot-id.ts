// Releases 0.2.0 to 0.5.0 journaled the kernel's boot id with the suffix `+pool`. It kept 0.1.0
// from starting an attempt twice after a rollback.

/** The boot in which an attempt was journaled. */
export function bootIdOf({ kernelBootId }: { readonly kernelBootId: string }): string {
  return kernelBootId.replace(/\+pool$/, "");
}
