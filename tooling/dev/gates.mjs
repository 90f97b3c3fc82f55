// Checks layers, lint, format and dead code side by side. `npm test` runs it after the build, whose output lint needs.
// Arguments choose checks by name.
//
// Every check runs to its end, and its output is printed in one piece.
import { exec } from "node:child_process";

// Knip runs too briefly to repay the optimising compiler, and its syntax trees die young. The flags save a tenth of its time.
const KNIP =
  "node --no-opt --min-semi-space-size=64 --max-semi-space-size=64 --single-threaded-gc node_modules/knip/bin/knip.js --cache";

const GATES = {
  layers: "turbo boundaries",
  // One process reads the shared declarations once. A process for each package takes far longer.
  lint: "oxlint --deny-warnings",
  format: "oxfmt --check",
  "dead-code": KNIP,
  "dead-product-code": `${KNIP} --cache-location node_modules/.cache/knip-production --production --exclude dependencies -W "./packages/*" -W apps/node`,
};

// The linter's type checker is written in Go, and by default spends much of its time collecting garbage.
const env = { GOGC: "400", ...process.env, TURBO_TELEMETRY_DISABLED: "1" };

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(GATES);
for (const gate of names.map((name) => GATES[name])) {
  exec(gate, { env, maxBuffer: Infinity }, (error, stdout, stderr) => {
    process.stdout.write(stdout);
    process.stderr.write(stderr);
    if (error === null) return;
    console.error(`FAIL ${gate}`);
    process.exitCode = 1;
  });
}
