import { linux } from "./linux.ts";
import { macOs } from "./macos.ts";
import { posix } from "./posix.ts";
import { windows } from "./windows.ts";
const HOSTS = { linux, darwin: macOs, win32: windows };
/** The system that this process runs on. */
export function currentHost() {
  return HOSTS[process.platform] ?? posix;
}
