import { shownName } from "../core/file-name.ts";
import { limits } from "../core/limits.ts";
import { streamOfLog } from "../core/log/live.ts";

/** Something that was left out while packing or unpacking. */
export interface Omission {
  /** For display: bytes that are not UTF-8 appear as `\xe9`. */
  readonly path: string;
  readonly reason: string;
  /** False if it has no content of its own, like a socket, or if the user does not want it. */
  readonly isLoss: boolean;
  /** Set if the file is a log that has a marker line in place of these bytes. */
  readonly cut?: { readonly from: number; readonly to: number };
  /** It is a symbolic link. The reason gives its target. */
  readonly isLink?: true;
}

export interface Omissions {
  readonly count: number;
  /** How many of them are losses. */
  readonly lost: number;
  /** How many of the losses are symbolic links. Set only if `named` lacks some of them. */
  readonly links?: number;
  /** Up to `limits.omissionsNamedMax` losses, and as many others. */
  readonly named: readonly Omission[];
}

export interface OmissionList {
  add(omission: Omission): void;
  addAll(omissions: Omissions): void;
  /** Undefined if nothing was left out. */
  result(): Omissions | undefined;
}

/**
 * A tarball lists its omissions in a JSON file of this name, placed after the end-of-archive
 * marker. Other programs stop at the marker, so they extract only the task's own files.
 */
export const omissionsFile = "blanket.omitted.json";

/** Whether it says what a log lacks. The rest of that log is not left out. */
export function isLogLoss({ path, isLoss }: Omission): boolean {
  return isLoss && streamOfLog(path.slice(path.lastIndexOf("/") + 1)) !== undefined;
}

export function createOmissionList(): OmissionList {
  const losses: Omission[] = [];
  const others: Omission[] = [];
  let count = 0;
  let lost = 0;
  let links = 0;

  function name({ path, reason, ...kind }: Omission): void {
    const list = kind.isLoss ? losses : others;
    if (list.length >= limits.omissionsNamedMax) return;
    list.push({ path: shortened(path), reason: shortened(reason), ...kind });
  }

  return {
    add(omission) {
      count += 1;
      if (omission.isLoss) lost += 1;
      if (omission.isLoss && omission.isLink) links += 1;
      name(omission);
    },
    addAll(omissions) {
      count += omissions.count;
      lost += omissions.lost;
      links += lostLinks(omissions);
      for (const omission of omissions.named) name(omission);
    },
    result() {
      if (count === 0) return undefined;
      const omissions = { count, lost, named: [...losses, ...others] };
      return links > lostLinks(omissions) ? { ...omissions, links } : omissions;
    },
  };
}

/** How many of the losses are known to be symbolic links. */
export function lostLinks({ links, named }: Omissions): number {
  return links ?? named.filter(({ isLoss, isLink }) => isLoss && isLink).length;
}

function shortened(text: string): string {
  const shown = shownName(text);
  const { omissionCharsMax } = limits;
  return shown.length > omissionCharsMax ? `${shown.slice(0, omissionCharsMax - 1)}…` : shown;
}

/** Returns undefined if the text is not a list of omissions. */
export function parseOmissions(text: string): Omissions | undefined {
  try {
    const { count, lost, links = 0, named } = JSON.parse(text) as Omissions;
    const isValid = [count, lost, links].every(isCount) && named.every(isOmission);
    return isValid ? { count, lost, ...(links > 0 && { links }), named } : undefined;
  } catch {
    return undefined;
  }
}

function isOmission({ path, reason, isLoss, cut }: Omission): boolean {
  const isCut = !cut || ([cut.from, cut.to].every(isCount) && cut.from < cut.to);
  const hasTexts = typeof path === "string" && typeof reason === "string";
  return hasTexts && typeof isLoss === "boolean" && isCut;
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}
