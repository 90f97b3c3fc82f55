import { chmod, chown } from "node:fs/promises";
import { type RunSettings, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const place = useWorkplace();

/** Containers run as such users: `docker run --user 12345`, OpenShift. */
const NAMELESS = 12_345;

test.skipIf(process.getuid?.() !== 0)(
  "a user without an entry in /etc/passwd runs members and commands",
  async () => {
    const url = await place.volume("nameless.hf");
    await chown(url, NAMELESS, NAMELESS);
    await chmod(place.directory, 0o777);
    const user: RunSettings = {
      uid: NAMELESS,
      env: { XDG_RUNTIME_DIR: undefined, TMPDIR: place.directory },
    };

    await place.succeed(["put", url, "key", "value"], user);
    const member = await place.member(url, [], user);

    expect(await place.succeed(["get", url, "key"], user)).toBe("value");
    expect(JSON.parse(await place.succeed(["status", url, "--json"], user)).via).toBe("local member");
    expect(await member.end("SIGTERM")).toMatchObject({ code: 0 });
  },
);
