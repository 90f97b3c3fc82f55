/* What each key must hold: the value that was acknowledged last. */
import { hasCode } from "@holdfast/environment/internal";
import type { Access } from "holdfast";

/** The items that were read back. */
export type Found = ReadonlyMap<string, string>;

export class Written {
  readonly #values: Map<string, string> = new Map();

  acknowledge(key: string, value: string): void {
    this.#values.set(key, value);
  }

  lostIn(found: Found): readonly string[] {
    return [...this.#values]
      .filter(([key, value]) => found.get(key) !== value)
      .map(([key, value]) => `${key} is ${found.get(key) ?? "absent"}, not ${value}`);
  }
}

/** Scans all items through a member, while nobody writes. A scan may expire on a full volume, and then goes on if it has made progress. */
export async function readAll(access: Access): Promise<Found> {
  const found = new Map<string, string>();
  for (;;) {
    const [from, countBefore] = [[...found.keys()].at(-1), found.size];
    try {
      for await (const page of access.pages("main", from === undefined ? {} : { from }))
        for (const { key, value } of page)
          found.set(Buffer.from(key).toString(), Buffer.from(value).toString());
      return found;
    } catch (error) {
      if (!hasCode(error, "ERR_HOLDFAST_SCAN_EXPIRED") || found.size === countBefore) throw error;
      console.log(`the scan has expired after ${found.size} keys, and goes on`);
    }
  }
}
