import { useLocation } from "preact-iso";

import type { DataSetView } from "../../../core/data/view.ts";
import { referenceText } from "../../../core/spec/data-use.ts";
import { counted } from "../../../present/count.ts";
import { api } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { caller, can, canChange } from "../../app/caller.ts";
import { Action } from "../../ui/action.tsx";

interface Props {
  readonly set: DataSetView;
}

/** As `assertMayWrite` decides on the node. */
function mayWrite(set: DataSetView): boolean {
  const account = caller.value?.account;
  if (can("admin")) return true;
  return set.account === undefined && account === undefined
    ? canChange(set)
    : set.account === account;
}

/** Without accounts, everybody can read every data set. */
export function Share({ set }: Props) {
  const { name, shared, account } = set;
  const hasAccounts = (account ?? caller.value?.account) !== undefined || shared;
  if (!hasAccounts || !mayWrite(set)) return null;
  const question = {
    title: `Share ${name}?`,
    text: "Every account will be able to read all its versions, and to use them in tasks.",
    verb: "Share",
  };
  return (
    <Action
      label={shared ? "Stop sharing" : "Share"}
      scope="submit"
      {...(!shared && { confirm: question })}
      run={async () => {
        await api("PATCH /data/:name", { name }, { shared: !shared });
        return shared ? `${name} is private again.` : `Shared ${name}.`;
      }}
    />
  );
}

/** Removes one version, or without `version` all of them. */
export function Remove({ set, version }: Props & { readonly version?: number }) {
  const { route } = useLocation();
  if (!mayWrite(set)) return null;
  const isAll = version === undefined;
  const reference = isAll ? set.name : referenceText({ name: set.name, version });
  const what = isAll ? counted(set.versionCount, "version") : "this version";
  return (
    <Action
      label={isAll ? "Remove" : `Remove ${reference}`}
      icon="trash"
      scope="submit"
      {...(!isAll && { look: "quiet", isIconOnly: true })}
      isIrreversible
      confirm={{
        title: `Remove ${reference}?`,
        text: `The files of ${what} will be deleted from all nodes. You cannot undo this.`,
        verb: "Remove",
      }}
      run={async () => {
        await api("DELETE /data/:name", { name: reference });
        route(isAll || set.versionCount === 1 ? link("data") : link("data", set.name));
        return `Removed ${reference}.`;
      }}
    />
  );
}
