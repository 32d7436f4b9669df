import { systemOutput } from "../../config/accounts.ts";

/** The file for the manual's rule on this machine. Undefined if polkit gives no version. */
export function findPolkitRuleFile(): Promise<string | undefined> {
  return systemOutput("pkaction", ["--version"]).then(polkitRuleFile, () => undefined);
}

/** JavaScript rules came with 0.106. The release after 0.120 was 121. */
export function polkitRuleFile(version: string): string {
  const minor = /\b0\.(\d+)/.exec(version)?.[1];
  return minor !== undefined && Number(minor) < 106
    ? "/etc/polkit-1/localauthority/50-local.d/blanket.pkla"
    : "/etc/polkit-1/rules.d/50-blanket.rules";
}
