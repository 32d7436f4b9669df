import { useState } from "preact/hooks";

import { api } from "../../api/request.ts";
import { can } from "../../app/caller.ts";
import { Command } from "../../ui/copy.tsx";
import { Dialog } from "../../ui/dialog.tsx";
import { Icon } from "../../ui/icon.tsx";

export function AddNode() {
  const [isOpen, setOpen] = useState(false);
  if (!can("admin")) return null;
  return (
    <>
      <button type="button" class="button" onClick={() => setOpen(true)}>
        <Icon name="plus" />
        Add a node
      </button>
      {isOpen && <JoinDialog onClose={() => setOpen(false)} />}
    </>
  );
}

/** The token is requested only on demand, and is forgotten with the dialog. */
function JoinDialog({ onClose }: { readonly onClose: () => void }) {
  const [token, setToken] = useState<string>();
  const [error, setError] = useState<unknown>();
  async function toggle(): Promise<void> {
    setError(undefined);
    if (token !== undefined) return setToken(undefined);
    try {
      setToken((await api("POST /cluster/join-token")).token);
    } catch (refusal) {
      setError(refusal);
    }
  }
  return (
    <Dialog
      title="Add a node"
      verb={token === undefined ? "Show the join token" : "Hide the join token"}
      onClose={onClose}
      onSubmit={toggle}
      error={error}
    >
      <p class="muted">Install Blanket on the new machine. Then run this on any node's machine:</p>
      <Command text="blanket token | ssh NEW-MACHINE blanket node --join -" />
      <p class="muted">
        Without SSH, save the join token as <code>join.token</code> on the new machine, and run:
      </p>
      <Command text="blanket node --join @join.token" />
      {token !== undefined && (
        <>
          <p class="notice" data-tone="warning">
            Keep this token secret. Anyone who has it can run commands on every node.
          </p>
          <Command text={token} label="Copy the join token" />
        </>
      )}
    </Dialog>
  );
}
