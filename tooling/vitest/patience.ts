/*
 * Time limits only end tests that hang. They say nothing about speed, so they are many times what a busy machine needs, and stand here alone.
 */
import { fileURLToPath } from "node:url";

/** The longest wait for something that is about to happen: `expect.poll` and `vi.waitFor`. */
export const WAIT_MS = 60_000;

/** Settings for every run of tests. A test names a limit of its own only if it needs a longer one. */
export const PATIENCE = {
  testTimeout: 300_000,
  hookTimeout: 300_000,
  expect: { poll: { timeout: WAIT_MS } },
  tags: [{ name: "long", description: "Runs in `npm run test:long`, and not in `npm test`." }],
  setupFiles: [fileURLToPath(new URL("before-each-file.ts", import.meta.url))],
};
