/* A record expires while a call is at work on it. */
import { afterEach, expect, test, vi } from "vitest";
import { openHere } from "../stage.ts";

afterEach(() => void vi.useRealTimers());

test.each(["update", "migrate"] as const)(
  "a record that expires during %s does not become permanent",
  async (call) => {
    const db = await openHere(":memory:");
    const codes = await db.collection("codes", { indexes: { code: { fields: ["code"], unique: true } } });
    vi.useFakeTimers();
    await codes.put("ada", { code: 1 }, { expiresMs: 1000 });
    const slowly = (): { code: number } => (vi.advanceTimersByTime(2000), { code: 2 });

    await (call === "update" ? codes.update("ada", slowly) : codes.migrate("next", slowly));

    expect(await codes.check()).toMatchObject({ recordsCount: 0, entriesCount: 0 });
  },
);
