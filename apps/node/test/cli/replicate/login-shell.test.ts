/* A local shell stands for ssh. */
import { writeFile } from "node:fs/promises";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const workplace = useWorkplace();

test("a login shell that prints a line is named as the cause, and its line cannot command the terminal", async () => {
  const [url, ssh] = [await workplace.volume("data.hf"), workplace.path("ssh")];
  const script = String.raw`printf '\nBackups are checked on \033[1mMondays\nby Ada\n'; exec cat > /dev/null`;
  await writeFile(ssh, `#!/bin/sh\n${script}\n`, { mode: 0o700 });

  const { code, stderr } = await workplace.run(
    ["replicate", url, "ssh://backup/copy.hf", "--snapshot", "--ssh", ssh],
    {
      env: { XDG_STATE_HOME: workplace.directory },
    },
  );

  expect(stderr).toContain(
    String.raw`the login shell on backup prints "Backups are checked on \u{1b}[1mMondays" before`,
  );
  expect(code).toBe(1);
});
