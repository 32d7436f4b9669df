// Release 0.2.0 did not store who created a schedule, only who changed it last.

interface Changed {
  readonly owner?: string;
  readonly updatedBy: string;
}

export function scheduleOwner({ owner, updatedBy }: Changed): string {
  return owner ?? updatedBy;
}
