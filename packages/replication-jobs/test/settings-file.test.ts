import { expect, test } from "vitest";
import { SettingsFile } from "../src/settings-file.ts";

test.each([
  ["```yaml\njobs:\n  home: {}\n```\n", "begins with a code fence"],
  ["defaults:\n  every:\u00A010m\n  snapshot: true\n", "line 2 has a no-break space in column 9"],
])("a pasted file is refused with its cause: %j", (text, cause) => {
  expect(() => new SettingsFile("jobs.yaml", text)).toThrow(cause);
});
