import { readFile } from "node:fs/promises";
import { checkText, codeOf } from "@holdfast/environment/stable";

/** The id of machine-id(5): 32 hexadecimal digits. Empty where there is none, as in many containers. */
export async function readMachineId(path: string = "/etc/machine-id"): Promise<string> {
  checkText("path", path);
  try {
    const text = (await readFile(path, "latin1")).trim();
    // The file of an image is empty, or says "uninitialized".
    return /^[0-9a-f]{32}$/.test(text) ? text : "";
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    return "";
  }
}
