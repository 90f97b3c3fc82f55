/* A record expires while a call is at work on it. */
import { afterEach, expect, test, vi } from "vitest";
import { openHere } from "../stage.ts";

afterEach(() => void vi.useRealTimers());

test.each(["update", "a migration"] as const)(
  "a record that expires during %s does not become permanent",
  async (call) => {
    const db = await openHere(":memory:");
    await db.collection("codes", { indexes: { code: { fields: ["code"], unique: true } } });
    const codes = await db.collection("codes");
    vi.useFakeTimers();
    await codes.put("ada", { code: 1 }, { expiresMs: 1000 });
    // The record outlasts the rehearsal of a migration, and expires during its pass.
    const slowly = (): { code: number } => (
      vi.advanceTimersByTime(call === "update" ? 2000 : 600),
      { code: 2 }
    );

    await (call === "update"
      ? codes.update("ada", slowly)
      : db.collection("codes", { migrations: [{ name: "next", change: slowly }] }));

    expect(await codes.check()).toMatchObject({ recordsCount: 0, entriesCount: 0 });
  },
);
