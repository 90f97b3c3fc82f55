import { once } from "node:events";
import { text } from "node:stream/consumers";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { writeUntilTrimmed } from "@holdfast/volume-node/test/trimmed-log";
import { errorOf, MemberProcess, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";

const workplace = useWorkplace();

test("watch lists, follows through a member and beyond its death, and another command resumes", async () => {
  const url = await workplace.volume("watched.hf");
  const member = new MemberProcess(workplace.spawn(["run", url, "--json"]));
  await member.started;
  await workplace.run(["put", url, "k/old", "0"]);
  const watch = workplace.spawn(["watch", url, "--prefix", "k/", "--initial", "--limit", "2", "--json"]);
  const ended = Promise.all([watch.stdout && text(watch.stdout), once(watch, "exit")]);
  const [begun] = await once(watch.stderr ?? watch, "data");

  await workplace.run(["put", url, "k/new", "1"]);
  await member.end("SIGKILL");
  await workplace.run(["del", url, "other", "k/old"]);

  const [output, [code]] = await ended;
  const position: unknown = expect.any(String);
  expect(code).toBe(0);
  expect(
    String(output)
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line)),
  ).toMatchObject([
    { key: "k/old", value: "0" },
    { key: "k/new", value: "1", position },
    { key: "k/old", isDeleted: true, position },
  ]);
  const from = String(JSON.parse(String(begun)).watching.position);
  const resumed = await workplace.run(["watch", url, "--from", from, "--limit", "1"]);
  expect(resumed.stdout).toBe("+\tk/new\t1\n");
  const foreign = await workplace.run(["watch", url, "--from", from.replaceAll(/\w/g, "0"), "--json"]);
  expect(errorOf(foreign)).toMatchObject({ code: "ERR_HOLDFAST_WATCH_EXPIRED" });
});

test("the watch of a quiet prefix outlasts its member after more other changes than the log keeps", async () => {
  const url = await workplace.volume("quiet.hf");
  const member = await workplace.member(url);
  const watch = workplace.spawn(["watch", url, "--prefix", "quiet/", "--limit", "1", "--json"]);
  const ended = Promise.all([watch.stdout && text(watch.stdout), once(watch, "exit")]);
  const [begun] = await once(watch.stderr ?? watch, "data");
  const from = String(JSON.parse(String(begun)).watching.position);
  const volume = await openPatientVolume(url);
  onTestFinished(() => volume.close());
  const items = await volume.dataset();
  await writeUntilTrimmed(items, from);

  await member.end("SIGKILL");
  await items.put("quiet/a", "1");

  expect(await ended).toEqual([expect.stringContaining('"quiet/a"'), [0, null]]);
});
