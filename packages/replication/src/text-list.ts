import { wrongType } from "@holdfast/environment/stable";

/** Refuses what is no list of texts. A single text would be taken for a list of letters, and an object for something unknown. */
export function checkTextList(name: string, value: unknown): asserts value is readonly string[] {
  if (!Array.isArray(value)) throw wrongType(name, "a list of strings", value);
  for (const [index, text] of value.entries())
    if (typeof text !== "string") throw wrongType(`${name}[${index}]`, "a string", text);
}
