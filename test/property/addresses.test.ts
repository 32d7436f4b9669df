/** Goal: a list gives back the addresses that were written, and no error shows a password. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { fullAddress, splitAddresses } from "../../src/client/base-url.ts";
import { createClient } from "../../src/client/client.ts";

const seed = Number(process.env["BLANKET_SEED"] ?? 1);
const address = fc.oneof(
  fc.stringMatching(
    /^(?:https?:\/\/(?:ada:[a1,:@]{1,5}@)?)?(?:[a-c]{1,3}|\[::1\])(?::8[0-9])?(?:\/b)?$/,
  ),
  fc.stringMatching(/^ssh:\/\/(?:ada(?:@lab)?@)?(?:[a-c]{1,3}|\[::1\])(?::22)?(?:\/8783)?$/),
);

test("a list splits into its addresses, also after it was stored", async () => {
  await fc.assert(
    fc.property(
      fc.uniqueArray(address, { minLength: 1 }),
      fc.constantFrom(",", " , ", ",,"),
      (list, comma) => {
        expect(splitAddresses(list.join(comma))).toEqual(list);
        const stored = [...new Set(list.map(fullAddress))];
        expect(splitAddresses(stored.join(",")).map(fullAddress)).toEqual(stored);
      },
    ),
    { seed },
  );
});

test("a password is in no address or error", async () => {
  await fc.assert(
    fc.property(
      address,
      fc.stringMatching(/^(?:ssh|http):\/\/ada:(?:WORD[,/?#@ ]?){1,4}@b$/),
      (first, second) => {
        let shown: string;
        try {
          shown = createClient({ url: `${first},${second}` }).urls.join();
        } catch (error) {
          shown = String(error);
        }
        expect(shown).not.toMatch(/WORD/);
      },
    ),
    { seed },
  );
});
