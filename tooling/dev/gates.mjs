// Checks layers, lint, format and dead code side by side. `npm test` runs it after the build, whose output lint needs.
//
// Every check runs to its end, and its output is printed in one piece.
import { exec } from "node:child_process";

const GATES = [
  "turbo boundaries",
  "oxlint --deny-warnings",
  "oxfmt --check",
  'knip && knip --production --exclude dependencies -W "./packages/*" -W apps/node',
];

// The linter's type checker is written in Go, and by default spends much of its time collecting garbage.
const env = { GOGC: "400", ...process.env };

for (const gate of GATES) {
  exec(gate, { env, maxBuffer: Infinity }, (error, stdout, stderr) => {
    process.stdout.write(stdout);
    process.stderr.write(stderr);
    if (error === null) return;
    console.error(`FAIL ${gate}`);
    process.exitCode = 1;
  });
}
