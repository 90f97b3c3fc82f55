// Runs the test suite of abstract-level with a new folder for each database, and prints TAP.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { HoldfastLevel } from "@holdfast/level";
import suite from "abstract-level/test/index.js";
import test from "tape";

// Each comparison of tape throws and catches dozens of errors.
Error.stackTraceLimit = 0;

const top = mkdtempSync(join(tmpdir(), "holdfast-level-"));
process.on("exit", () => rmSync(top, { recursive: true }));
const closed = new Set();
let count = 0;

function factory(options) {
  // A thousand volumes would fill the disk.
  for (const location of [...closed].slice(0, -4)) {
    rmSync(location, { recursive: true, force: true });
    closed.delete(location);
  }
  const db = new HoldfastLevel(join(top, String(count++)), { ...options, sizeBytes: 16 << 20 });
  db.on("closed", () => closed.add(db.location)).on("opening", () => closed.delete(db.location));
  return db;
}

suite({ test, factory });
