import { Approve } from "./approve.ts";

export class Reject extends Approve {
  static override summary = "Cancel a step that waits for approval.";
  static override description =
    "The step counts as cancelled, so the steps that need its success are skipped and the run fails. `blanket retry` asks again. A restricted token cannot answer.";
  static override examples = ["blanket reject 0e4f", "blanket reject release deploy"];

  protected override readonly answer = "reject";
}
