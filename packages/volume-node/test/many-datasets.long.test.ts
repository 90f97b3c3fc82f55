import { hostingOf } from "@holdfast/remote";
import { useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { connectToMember } from "../src/index.ts";
import { serveCommands, withMember } from "./local-stage.ts";
import { openPatientVolume } from "./patient-volume.ts";

const place = useWorkplace();

test("a running member lists more names than fit one message", async () => {
  vi.stubEnv("XDG_RUNTIME_DIR", place.directory);
  onTestFinished(() => void vi.unstubAllEnvs());
  const url = await place.volume("many.hf");
  await using volume = await openPatientVolume(url);
  const main = await (await volume.dataset()).info();
  const names = Array.from({ length: 5000 }, (_, index) => String(index).padStart(255, "0"));
  // Creating so many datasets takes seconds.
  const listing = withMember(volume, "datasetInfos", async () => names.map((name) => ({ ...main, name })));
  const servers = await serveCommands(url, hostingOf(listing));
  onTestFinished(() => servers.close());
  const client = await connectToMember(url, servers.address);
  onTestFinished(() => client.close());

  expect(await client.datasets()).toEqual(names);
});
