/* The media type of an object, and the headers that keep a browser from running its content. */
import { lookup } from "mrmime";

/** Exactly one type. A browser would use the last type of a list, so commas are refused. */
const MEDIA_TYPE = /^[\w!#$&^.+-]+\/[\w!#$&^.+-]+ *(?:;[ -+\--~]*)?$/;

/** Browsers show these in viewers that run no script of the page, and that do not work in a sandbox. */
const VIEWED = /^(?:(?:audio|video)\/[\w.-]+|application\/pdf)$/;

/** No script, no form, no request to anywhere, and no access to other objects. */
const SANDBOX = "sandbox allow-downloads; default-src 'none'; style-src 'unsafe-inline'; img-src data:";

/** The stored type if it is well-formed, else the usual one for the name's extension. */
export function contentTypeOf(object: {
  readonly name: string;
  readonly contentType?: string | undefined;
}): string {
  const { name, contentType } = object;
  if (contentType !== undefined && MEDIA_TYPE.test(contentType)) return contentType;
  // The table is a plain object, which also has a "constructor".
  const type: unknown = name.includes(".") ? lookup(name) : undefined;
  if (typeof type !== "string") return "application/octet-stream";
  return type.startsWith("text/") ? `${type}; charset=utf-8` : type;
}

/** The headers for foreign content of this type. */
export function contentHeaders(type: string): Readonly<Record<string, string>> {
  return { "Content-Type": type, ...(VIEWED.test(type) ? {} : { "Content-Security-Policy": SANDBOX }) };
}

/** True if an `Accept` header ranks JSON above HTML. */
export function prefersJson(accept: string = ""): boolean {
  const entries = accept
    .toLowerCase()
    .split(",")
    .map((entry) => entry.split(";").map((word) => word.trim()));
  const weightOf = (type: string): number => {
    const entry = entries.find(([name]) => name === type);
    return entry === undefined ? 0 : Number(entry.find((word) => word.startsWith("q="))?.slice(2) ?? 1);
  };
  return weightOf("application/json") > weightOf("text/html");
}
