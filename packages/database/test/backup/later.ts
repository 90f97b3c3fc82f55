/* Writes that wait for the backup, now or at a later time. */
import { backgroundClock, nodeClock } from "@holdfast/platform-node/internal";
import { Program } from "@holdfast/workplace";
import { expect, onTestFinished, vi } from "vitest";
import type { Database } from "../../src/index.ts";
import { unbind } from "./stage.ts";

export const CONFLICT: { code: string; message: unknown } = {
  code: "ERR_HOLDFAST_BACKUP_CONFLICT",
  message: expect.stringMatching(/another database/),
};

export const SUPERSEDED: { code: string } = { code: "ERR_HOLDFAST_SUPERSEDED" };

export const DAY_MINUTES: number = 24 * 60;

export async function send(db: Database, key: string): Promise<void> {
  await db.put(key, true);
  await db.flushBackup();
}

/** Sends one key from a process whose clock is ahead. Resolves with the outcome of its flush. */
export async function sendLater(
  { folder, address }: { folder: string; address: string },
  minutes: number,
  key: string,
): Promise<string | undefined> {
  await unbind(address);
  const program = new Program(
    folder,
    `process.removeAllListeners("warning");
    const db = await open(folder, { backup: { address: ${JSON.stringify(address)}, closeTimeoutMs: Infinity } })
      .catch(({ code }) => { console.log("not opened:", code); process.exit(); });
    await db.put("${key}", true);
    const outcome = await db.flushBackup().then(() => "sent", (error) => error.code);
    await db.close();
    console.log(outcome);`,
    { before: `const { now } = Date; Date.now = () => now() + ${minutes} * 60_000;` },
  );
  return await program.line();
}

/** Sets the wall clock of this process ahead, until the end of the test. */
export function moveClock(minutes: number): void {
  for (const clock of [nodeClock, backgroundClock]) {
    const moved = vi.spyOn(clock, "wallMs").mockImplementation(() => Date.now() + minutes * 60_000);
    onTestFinished(() => moved.mockRestore());
  }
}
