/** The name of export-import.ts in 0.1.0. Programs may import it by path. */
export { exportImportRequests as carryRequests } from "./export-import.ts";
