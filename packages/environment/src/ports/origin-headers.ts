/* Header fields that an origin hands to the clients of a cache. They are stored and sent as lines of text. */

/**
 * Header fields with lower-case names that begin with "x-", and values in printable ASCII.
 * The answering server sets the standard fields itself.
 */
export type OriginHeaders = Readonly<Record<string, string>>;

const LINE = /^(x-[a-z\d-]+):([ -~]*)$/;

/** One line for each field, each after a line break. @throws RangeError for a field that cannot be sent on. */
export function linesOfHeaders(headers: OriginHeaders): string {
  let lines = "";
  for (const [name, value] of Object.entries(headers)) {
    if (LINE.exec(`${name}:${value}`)?.[1] !== name)
      throw new RangeError(
        'headers: a name must begin with "x-" in lower case, and a value be printable ASCII',
      );
    lines += `\n${name}:${value}`;
  }
  return lines;
}

/** The reverse of {@link linesOfHeaders}; undefined if there is no field. */
export function headersOfLines(lines: string): OriginHeaders | undefined {
  const fields = lines.split("\n").flatMap((line) => {
    const [, name, value = ""] = LINE.exec(line) ?? [];
    return name === undefined ? [] : [[name, value] as const];
  });
  return fields.length === 0 ? undefined : Object.fromEntries(fields);
}
