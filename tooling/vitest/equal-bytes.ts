/*
 * `toEqual` compares bytes one by one, as properties. Equal bytes are recognised here at once; Vitest still judges all other pairs.
 */
import { expect } from "vitest";

expect.addEqualityTesters([
  (a: unknown, b: unknown) =>
    a instanceof Uint8Array &&
    b instanceof Uint8Array &&
    a.constructor === b.constructor &&
    Buffer.compare(a, b) === 0
      ? true
      : undefined,
]);
