/* Three members whose range of the keys "s…" is in a given state. */
import { expect } from "vitest";
import { gather } from "../served/crowd.ts";

export const STATES = ["cached", "served", "split"] as const;

export async function gatherIn(state: (typeof STATES)[number]): ReturnType<typeof gather> {
  const gathered = await gather();
  const { crowd } = gathered;
  if (state === "served") await crowd.contend("s");
  if (state === "split")
    await crowd.each(({ items, number }) =>
      crowd.repeat(700, (index) => items.put(`s${number}:${index % 2}`, "0"), 40),
    );
  expect(await crowd.states()).toEqual({ cached: [], served: ["s served"], split: ["s in 3 parts"] }[state]);
  return gathered;
}

export function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}${String(index).padStart(5, "0")}`);
}
