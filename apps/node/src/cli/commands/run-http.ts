/* `holdfast run --http`. It listens before the process is a member, so that probes get an answer while it waits for a server. */
import { randomBytes } from "node:crypto";
import type { Logger } from "@holdfast/environment";
import { checkHostName, checkToken, listenHttp, parseHttpAddress, StatusSite } from "@holdfast/http";
import type { Volume } from "@holdfast/volume-node";
import type { HttpCommand, RunningMember, RunService } from "./running-member.ts";

/** A listener that waits for its member. */
export interface StatusListener {
  readonly show: (member: RunningMember) => Promise<RunService>;
  close(): Promise<void>;
}

/** Time for responses that are still in flight when the member has left. */
const GRACE_MS = 1000;

/** @throws TransportError if the address is malformed or taken. */
export async function listenForStatus(command: HttpCommand, log: Logger): Promise<StatusListener> {
  const address = parseHttpAddress(command.address);
  for (const name of command.allowedHosts) checkHostName("--allow-host", name);
  const token = process.env["HOLDFAST_STATUS_TOKEN"] || randomBytes(16).toString("hex");
  checkToken("HOLDFAST_STATUS_TOKEN", token);
  let shown: RunningMember | undefined;
  // There is no volume to show after a membership has ended. This process then reopens the volume, or exits.
  const volume = (): Volume | undefined =>
    shown?.membership.volume.hasEnded === false ? shown.membership.volume : undefined;
  const site = new StatusSite(volume, {
    allowedHosts: [...command.allowedHosts, address.host],
    token,
    showJobData: command.showJobData,
    log,
    diskFailure: () => shown?.membership.diskFailure,
  });
  const listener = await listenHttp(
    address,
    (request, response) => void site.respond(request, response),
    log,
  );
  const { url } = listener;
  log.info({ event: "http.listening", url }, "the status page is served");
  if (!listener.isLoopback)
    log.warn(
      { event: "http.exposed", url },
      "other hosts can read the figures of the status without credentials",
    );
  return {
    async show(member) {
      shown = member;
      await site.beginCounting();
      const close = async (): Promise<void> => {
        shown = undefined;
      };
      // Logs are passed on, so only the output has the token.
      const http = `${url}${token}/`;
      return { facts: { http }, line: `its status page is ${http}`, close };
    },
    close: () => listener.close(GRACE_MS),
  };
}
