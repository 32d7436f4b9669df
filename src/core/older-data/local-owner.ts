// Releases before 0.3.0 had no owners. They recorded every Unix user of a node as `local`.

/** The owners under which the work of a Unix user is stored. */
export function localOwners(user: string): readonly string[] {
  return [user, "local"];
}
