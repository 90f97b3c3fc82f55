/* A record expires while a call is at work on it. */
import { afterEach, expect, test, vi } from "vitest";
import { beside, openHere } from "../stage.ts";

afterEach(() => void vi.useRealTimers());

test.each(["update", "a migration"] as const)(
  "a record that expires during %s does not become permanent",
  async (call) => {
    const db = await openHere(":memory:");
    await db.collection("codes", { indexes: { code: { fields: ["code"], unique: true } } });
    const codes = await db.collection("codes", { anyShape: true });
    vi.useFakeTimers();
    await codes.put("ada", { code: 1 }, { expiresMs: 1000 });
    // The record changes during the rehearsal of a migration, and expires while the pass calls the function again.
    const slowly = async ({ code }: { code?: unknown }): Promise<{ code: number }> => {
      if (call === "update" || code === 0) vi.advanceTimersByTime(2000);
      else await beside(() => codes.update("ada", () => ({ code: 0 })));
      return { code: 2 };
    };

    await (call === "update"
      ? codes.update("ada", slowly)
      : db.collection("codes", { migrations: [{ name: "next", change: slowly }] }));

    expect(await codes.check()).toMatchObject({ recordsCount: 0, entriesCount: 0 });
  },
);
