#!/usr/bin/env node
/** Matches each word that has a secret or precedes one. Calls without such a word skip loading call-secrets.ts. */
const SUSPECT = /[:?@\s]|^--key-file/;

// The exit code of a call that never settles, as Node.js gives it to a module. The bundle is a script, which cannot await here.
process.exitCode = 13;
void main(process.argv.slice(2));

async function main(words: readonly string[]): Promise<void> {
  if (words.some((word) => SUSPECT.test(word))) (await import("./cli/call-secrets.ts")).hideSecrets(words);
  if (words.includes("lock"))
    (await import("./cli/command-tree/given-descriptors.ts")).noteGivenDescriptors();
  const { runCommandLine } = await import("./cli/program.ts");
  const { endProcess } = await import("./cli/output/output.ts");
  // Unfinished work must not keep the process from exiting.
  endProcess(await runCommandLine(words));
}
