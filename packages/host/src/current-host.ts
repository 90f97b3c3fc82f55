/* The one place that asks which system this is. */
import type { Host } from "./host.ts";
import { linux } from "./linux.ts";
import { macOs } from "./macos.ts";
import { posix } from "./posix.ts";
import { windows } from "./windows.ts";

const HOSTS: Partial<Record<NodeJS.Platform, Host>> = { linux, darwin: macOs, win32: windows };

/** The system that this process runs on. */
export function currentHost(): Host {
  return HOSTS[process.platform] ?? posix;
}
