/* A database whose clock a test moves. `open` allows that only for a private one, which can be neither shared nor opened again. */
import type { Cancel } from "@holdfast/environment";
import { timeOptions } from "@holdfast/workplace/times";
import { Database } from "../../../src/handle/database.ts";
import { findVolume, MEMORY } from "../../../src/opening/location.ts";
import { MAIN, openItems } from "../../../src/items/open-dataset.ts";
import { ProgramClock } from "../../../src/opening/program-clock.ts";
import { Scope } from "../../../src/handle/scope.ts";
import { SharedVolume } from "../../../src/opening/shared-volume.ts";

export interface Site extends AsyncDisposable {
  /** It stays open between programs, which saves the start of a server. */
  db: Database;
  readonly nowMs: () => number;
  moveTo(nowMs: number): void;
  open(): Promise<Database>;
}

/** Tells of a jump at once, where the product looks every 10 ms. */
class MovedClock extends ProgramClock {
  readonly listeners: Set<() => void> = new Set();

  override onJump(listener: () => void): Cancel {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }
}

export async function newSite(): Promise<Site> {
  let nowMs = Date.UTC(2030, 0);
  const clock = new MovedClock(() => nowMs);
  const found = await findVolume(MEMORY, { create: true, sizeBytes: 0, signal: undefined });
  const open = async (): Promise<Database> => {
    const options = { member: timeOptions(), maxSizeBytes: undefined, readOnly: false };
    const shared = SharedVolume.take({ ...found, clock, free: () => {} }, options);
    // The declarations hide the parameter of this constructor.
    return Reflect.construct(Database, [await openItems(new Scope(shared), MAIN, {})]);
  };
  const site: Site = {
    db: await open(),
    open,
    nowMs: () => nowMs,
    moveTo(atMs) {
      nowMs = atMs;
      for (const listener of clock.listeners) listener();
    },
    [Symbol.asyncDispose]: () => site.db.close().finally(found.free),
  };
  return site;
}
