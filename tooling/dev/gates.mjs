// Checks layers, lint, format and dead code side by side. `npm test` runs it after the build, whose output lint needs.
//
// Every check runs to its end, and its output is printed in one piece.
import { exec } from "node:child_process";

// Knip runs too briefly to repay the optimising compiler, and its syntax trees die young.
const KNIP =
  "node --no-opt --min-semi-space-size=64 --max-semi-space-size=64 --single-threaded-gc node_modules/knip/bin/knip.js --cache";

const GATES = [
  "turbo boundaries",
  "node tooling/tidy/dist/lint-changed.js",
  "oxfmt --check",
  KNIP,
  `${KNIP} --cache-location node_modules/.cache/knip-production --production --exclude dependencies -W "./packages/*" -W apps/node`,
];

for (const gate of GATES) {
  exec(gate, { maxBuffer: Infinity }, (error, stdout, stderr) => {
    process.stdout.write(stdout);
    process.stderr.write(stderr);
    if (error === null) return;
    console.error(`FAIL ${gate}`);
    process.exitCode = 1;
  });
}
