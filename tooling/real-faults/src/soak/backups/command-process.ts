/* Runs one call of the command line after the other, because a new process costs more than most calls. */
import { moveTo } from "./moved-clock.ts";
import type { CommandCall, Outcome } from "./shell.ts";

const { runCommandLine }: { runCommandLine: (words: readonly string[]) => Promise<number> } = await import(
  new URL("cli/program.js", import.meta.resolve("holdfast")).href
);

let text = "";
for (const output of [process.stdout, process.stderr]) {
  output.write = (piece: string | Uint8Array, done?: unknown): boolean => {
    text += Buffer.from(piece).toString();
    if (typeof done === "function") done();
    return true;
  };
}

process.on("message", (call: CommandCall) => void answer(call));
process.on("disconnect", () => process.exit());

async function answer({ words, day }: CommandCall): Promise<void> {
  moveTo(day);
  text = "";
  const code = await runCommandLine(words);
  process.send?.({ code, text } satisfies Outcome);
}
