import { statSync } from "node:fs";
import "./equal-bytes.ts";
import { tagLongFile } from "./long-files.ts";
import "./patient-waits.ts";

tagLongFile();

// A buffer that is used after its return then shows in a result (packages/segment/src/spare-buffers.ts).
Reflect.set(globalThis, Symbol.for("holdfast.fillsReturnedBuffers"), 0xdb);

// `realpathSync` of Node.js stops following links while the latest `stat` of the process was that of a socket or a pipe. After a test file that
// ended with one, the next file would load a second copy of a package through the links in `node_modules`.
statSync(".");
