/** The only platform global that core uses. Every runtime has it, but lib.es omits it. */
declare class TextEncoder {
  encode(text: string): Uint8Array;
}
