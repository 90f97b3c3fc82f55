// Starts the bundled program of its own name, with the bytecode that bundle-command.ts has left beside each chunk.
const { readFileSync } = require("node:fs");
const nodePath = require("node:path");
const { Script } = require("node:vm");

const chunks = new Map();

function load(name) {
  if (!name.startsWith("./")) return require(name);
  if (!chunks.has(name)) {
    const filename = __dirname + name.slice(1);
    const chunk = { exports: {} };
    chunks.set(name, chunk);
    const cachedData = readFileSync(`${filename}.bytecode`);
    const script = new Script(readFileSync(filename, "utf8"), { filename, cachedData });
    script.runInThisContext()(chunk.exports, load, chunk);
  }
  return chunks.get(name).exports;
}

load(`./${nodePath.basename(__filename, ".cjs")}.js`);
