// Releases up to 0.3.0 stored a reason as a sentence, without a code. These sentences are fixed: do
// not change them when you reword a message.

/** A task's view, an outcome or a skipped tick, whose `state` is `tick`. */
export interface Uncoded {
  readonly state: string;
  readonly reason?: string | null | undefined;
  readonly exitCode?: number | null | undefined;
  readonly signal?: string | null | undefined;
  readonly job?: object | null;
  readonly pack?: object | undefined;
  readonly group?: object | null | undefined;
}

/** The code that the sentence stands for: a `TaskCause`, or `overlap` for a tick. */
export function olderCause(older: Uncoded): string | undefined {
  const { state, reason, exitCode, group } = older;
  const text = reason ?? "";
  switch (state) {
    case "ERROR":
      return memoryCause(older, text);
    case "SUCCESS":
      // An external worker chooses its text, but always reports an exit code with a success.
      return exitCode !== 0 && text.startsWith("skipped: ") ? "already-exists" : undefined;
    case "LOST":
    case "SKIPPED":
      return text === "given up by an operator" ? "given-up" : undefined;
    case "tick":
      return text.startsWith("the previous run") ? "overlap" : undefined;
    case "TIMEDOUT":
      return text.startsWith("its condition was not met within ") ? "condition-unmet" : undefined;
    default:
      return group && text.includes("waiting for approval: ") ? "approval" : waitCause(text);
  }
}

/** An external worker chooses its text, but has no signal, members or job. */
function memoryCause({ signal, job, pack, group }: Uncoded, text: string) {
  if (signal === "SIGKILL" && text.startsWith("Killed: ")) {
    if (text.startsWith("Killed: out of memory (limit ")) return "out-of-memory";
    return /^Killed: (?:the node ran )?out of memory/.test(text) ? "node-out-of-memory" : undefined;
  }
  const isOfMember = /\((?:Killed: out of memory \(limit |Slurm job \S+ ended as OUT_OF_MEMORY)/;
  const isOfSlurm = job !== null && /^Slurm job \S+ ended as OUT_OF_MEMORY/.test(text);
  return isOfSlurm || ((pack ?? group) && isOfMember.test(text)) ? "out-of-memory" : undefined;
}

function waitCause(text: string): string | undefined {
  if (text === "it was restored from a backup") return "restored";
  if (/\bvoters? (?:was|were) removed \(/.test(text)) return "voters-removed";
  return /^(?:no live node |the driver \S+ on |the task type )/.test(text) ? "no-node" : undefined;
}
