import { expect, test } from "vitest";
import { EvictedError, FlushFailedError } from "../../src/index.ts";

test("errors name a member as the status does, with the zeros that its name begins with", () => {
  for (const { message } of [
    new EvictedError({ rid: 0x315f9b734daa159n }),
    new FlushFailedError({ rid: 0x315f9b734daa159n }),
  ])
    expect(message).toContain("member 0315f9b734daa159 ");
});
