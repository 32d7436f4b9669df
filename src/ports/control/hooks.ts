import type { BlanketError } from "../../core/errors.ts";
import type { DeliveryResult, HookRequest, HookView } from "../../core/hook/hook.ts";

export interface HookControl {
  /** Sorted by name. Asks all nodes for their deliveries, unless `deliveries` is false. */
  hooks(query?: { readonly deliveries?: boolean }): Promise<readonly HookView[]>;
  /**
   * @throws HOOK_UNKNOWN, HOOK_UNAVAILABLE, SIGNATURE_INVALID, BODY_MALFORMED, REQUESTS_TOO_MANY,
   * and the errors of a submission
   */
  deliver(name: string, request: HookRequest): Promise<DeliveryResult>;
  /** Lists a request that was refused before `deliver`, if the hook exists. */
  noteRefusedDelivery(name: string, error: BlanketError): void;
}
