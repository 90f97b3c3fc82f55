import { importMutant } from "@holdfast/mutants";
import * as intact from "./index.ts";

/** The simulator together with the code that it runs. */
export type Simulator = typeof intact;

/**
 * Returns a copy of the simulator whose members lack these rules, or the simulator itself if no rule is named. The copy includes the world
 * and its checks, because they share error classes with the members.
 */
export async function loadSimulator(brokenRules: ReadonlySet<string>): Promise<Simulator> {
  if (brokenRules.size === 0) return intact;
  return await importMutant<Simulator>(new URL("../src/index.ts", import.meta.url), brokenRules);
}
