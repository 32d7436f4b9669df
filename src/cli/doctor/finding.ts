/**
 * One thing that was looked at:
 * - `note`: worth knowing, and no fault
 * - `bad`: somebody should do something
 */
export interface Finding {
  readonly about:
    | "node"
    | "keeper"
    | "disk"
    | "files"
    | "ports"
    | "clocks"
    | "types"
    | "records"
    | "peers";
  readonly state: "ok" | "note" | "bad";
  readonly text: string;
}
