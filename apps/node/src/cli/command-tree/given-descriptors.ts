/*
 * The descriptors that the caller has given to this process, as in `holdfast lock … 3< list`. Node.js marks the low ones close-on-exec,
 * like its own. So they are recognized by the files that they refer to, before the program opens anything.
 */
import { lstatSync, readdirSync, readlinkSync } from "node:fs";
import { unlessHidden } from "./process-table.ts";

let given: ReadonlySet<number> = new Set();

/** Notes the descriptors. Without `/proc` it finds none. */
export function noteGivenDescriptors(): void {
  const own = [...descriptorsOf("self")];
  const ofParent = new Set(descriptorsOf(String(process.ppid)).values());
  // Node.js holds both ends of each of its pipes. A child of make also holds both ends of a pipe, but its parent holds that pipe too.
  const isOwnPipe = (file: string): boolean =>
    file.startsWith("pipe:") &&
    !ofParent.has(file) &&
    new Set(own.flatMap(([descriptor, other]) => (other === file ? [rightsOf(descriptor)] : []))).size > 1;
  const isOfNode = (file: string): boolean => file.startsWith("anon_inode:") || isOwnPipe(file);
  given = new Set(own.flatMap(([descriptor, file]) => (isOfNode(file) ? [] : [descriptor])));
}

/** True if the caller has given this descriptor. */
export function isGivenDescriptor(descriptor: number): boolean {
  return given.has(descriptor);
}

/** The mode of the link distinguishes the reading end of a pipe from the writing end. */
function rightsOf(descriptor: number): number {
  return lstatSync(`/proc/self/fd/${descriptor}`).mode;
}

/** The open files of a process, as far as they can be seen. */
function descriptorsOf(pid: string): ReadonlyMap<number, string> {
  const files = new Map<number, string>();
  for (const name of unlessHidden(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
    // The descriptor of the listing itself is closed by now.
    const file = unlessHidden(() => readlinkSync(`/proc/${pid}/fd/${name}`));
    if (file !== undefined) files.set(Number(name), file);
  }
  return files;
}
