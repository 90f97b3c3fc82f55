/* What each key may hold: the value that was acknowledged last, or one whose write was cut off since. `undefined` is no item. */
import { hasCode } from "@holdfast/environment/internal";
import type { Access } from "holdfast";

type Value = string | undefined;

/** The items that were read back. */
export type Found = ReadonlyMap<string, Value>;

export class Written {
  readonly #possible: Map<string, readonly Value[]> = new Map();

  get size(): number {
    return this.#possible.size;
  }

  acknowledge(key: string, value: Value): void {
    this.#possible.set(key, [value]);
  }

  /** Notes a write that may or may not have happened. */
  doubt(key: string, value: Value): void {
    this.#possible.set(key, [...(this.#possible.get(key) ?? [undefined]), value]);
  }

  lostIn(found: Found): readonly string[] {
    return [...this.#possible]
      .filter(([key, values]) => !values.includes(found.get(key)))
      .map(([key, values]) => `${key} is ${brief(found.get(key))}, not ${values.map(brief).join(" or ")}`);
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

function brief(value: Value): string {
  if (value === undefined) return "absent";
  return value.length > 16 ? `"${value.slice(0, 16)}…" (${value.length} bytes)` : `"${value}"`;
}
