#!/usr/bin/env node
import { answerByShortcut } from "./shortcut/shortcut-client.ts";

// The exit code of a call that never settles, as Node.js gives it to a module. The bundle is a script, which cannot await here.
process.exitCode = 13;
void main(process.argv.slice(2));

async function main(words: readonly string[]): Promise<void> {
  const code = await answerByShortcut(words);
  if (code !== undefined) process.exit(code);
  const { runCommandLine } = await import("./cli/program.ts");
  const { endProcess } = await import("./cli/output.ts");
  // What did not end in time must not keep the command from ending.
  endProcess(await runCommandLine(words));
}
