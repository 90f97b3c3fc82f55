/* Runs the trials that the command line names, or all of them, each on a new machine. */
import { NewMachine } from "./new-machine.ts";

/** Prints each result and their count, and sets the exit code. `attempt` resolves with what it has seen. */
export async function runTrials<Trial>(
  trials: ReadonlyMap<string, Trial>,
  attempt: (machine: NewMachine, trial: Trial) => Promise<string>,
): Promise<void> {
  const count = { passed: 0, failed: 0 };
  for (const name of process.argv.length > 2 ? process.argv.slice(2) : trials.keys()) {
    const machine = new NewMachine();
    try {
      const trial = trials.get(name);
      if (trial === undefined) throw new Error(`the trials are ${[...trials.keys()].join(", ")}`);
      console.log(`passed: ${name}: ${await attempt(machine, trial)}`);
      count.passed += 1;
    } catch (error) {
      console.error(`FAILED: ${name}\n${error instanceof Error ? error.message : String(error)}`);
      count.failed += 1;
    } finally {
      machine.remove();
    }
  }
  console.log(`${count.passed} passed, ${count.failed} failed`);
  process.exitCode = count.failed === 0 ? 0 : 1;
}
