// A member that says of itself that it runs on another host. Prints its rid, and never ends.
import { openBlockDevice } from "@holdfast/block-device";
import { SILENT_LOGGER } from "@holdfast/environment";
import { openMember } from "@holdfast/member/internal";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import {
  createNodeTransport,
  nodeClock,
  nodeCryptography,
  nodeProcesses,
  nodeRandom,
} from "@holdfast/platform-node";

async function join(url) {
  const device = await openBlockDevice(url);
  const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
  const own = { ...nodeProcesses.own, hostName: "elsewhere", bootId: "another-boot" };
  const member = await openMember({
    device,
    clock: nodeClock,
    random: nodeRandom,
    cryptography: nodeCryptography,
    log: SILENT_LOGGER,
    name: "remote",
    transport: createNodeTransport({ key: superBlock.key, log: SILENT_LOGGER }),
    processes: { own, isGone: () => Promise.resolve(false) },
  });
  await (await member.dataset()).put("held", "1");
  console.log(member.rid.toString(16).padStart(16, "0"));
  setInterval(() => {}, 1000);
}

void join(process.argv[2]);
