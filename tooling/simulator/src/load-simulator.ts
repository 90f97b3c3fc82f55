import { importMutant } from "@holdfast/mutants";
import type * as intact from "./index.ts";

/** The simulator together with the code that it runs. */
export type Simulator = typeof intact;

/** Node.js never unloads a module, so a second copy for the same rules would only cost time. */
const mutants = new Map<string, Promise<Simulator>>();

/**
 * Returns a copy of the simulator whose members lack these rules, or the simulator itself if no rule is named. The copy includes the world
 * and its checks, because they share error classes with the members.
 */
export async function loadSimulator(brokenRules: ReadonlySet<string>): Promise<Simulator> {
  if (brokenRules.size === 0) return await import("./index.ts");
  const rules = [...brokenRules].join();
  const mutant =
    mutants.get(rules) ?? importMutant<Simulator>(new URL("../src/index.ts", import.meta.url), brokenRules);
  mutants.set(rules, mutant);
  return await mutant;
}
