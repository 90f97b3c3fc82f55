/*
 * `clusterlabs:AGENT`: powers off the host of a dead member with a fence agent of ClusterLabs.
 *
 * Each member states the plug of its own host, and the tag keeps it with the agent's name. The cut is proven when `status`, run after
 * `off`, says off. No process outlives that, so the host may be started again at any time.
 */
import { hostname } from "node:os";
import { basename } from "node:path";
import { isNbdUrl, parseNbdUrl } from "@holdfast/block-device/internal";
import { type FenceTarget, type Logger, signalWithin } from "@holdfast/environment/internal";
import { isLoopback } from "@holdfast/platform-node/internal";
import { FenceSetupError } from "../fence-setup-error.ts";
import type { FenceFinding, FenceKind, FencePlace, FenceSetting, OpenedFence } from "../fence-kind.ts";
import { AgentProgram, readSmallFile } from "./agent-program.ts";

/** Agents take a list with commas for several plugs. */
const PLUG = /^[^\s,"\p{Cc}]+$/u;

/** An opening waits no longer for the agent's service. */
const OWN_STATUS_MS = 5000;

/** The fence. */
export const POWER_FENCE: FenceKind = {
  optionNames: ["options", "plug", "plug-file", "plug-option"],
  // A cloud may take several minutes to stop an instance that hangs.
  timeoutMs: 600_000,
  // Longer than a reboot, and than the longest pause of Kubernetes between two starts of a container.
  graceMs: 360_000,
  open,
};

async function open(
  { argument, options, timeoutMs }: FenceSetting,
  { device, log }: FencePlace,
): Promise<OpenedFence> {
  const place = isNbdUrl(device.url) ? parseNbdUrl(device.url).place : undefined;
  if (place?.type === "tcp" && !isLoopback(place.host))
    throw new FenceSetupError({
      problem: `the NBD server at ${place.host} may still hold the writes of a host that is off`,
      remedy: "use exec:PATH with a program that also ends that host's NBD server",
    });
  if (argument === "")
    throw new FenceSetupError({
      problem: "it names no agent",
      remedy: "write clusterlabs:fence_aws, for example",
    });
  if (options.has("plug") && options.has("plug-file"))
    throw new FenceSetupError({ problem: "it has both plug and plug-file", remedy: "give one of them" });
  const plugPath = options.get("plug-file");
  const plug =
    plugPath === undefined ? (options.get("plug") ?? hostname()) : (await readSmallFile(plugPath)).trim();
  if (!PLUG.test(plug))
    throw new FenceSetupError({
      problem: "the plug of this host is empty, or has a space, a comma or a quote",
      remedy: "give the name by which the agent knows this one host",
    });
  const agent = new AgentProgram({ name: argument, optionsPath: options.get("options") });
  return new PowerFence({ agent, plug, plugOption: options.get("plug-option"), timeoutMs, log });
}

interface PowerFenceOptions {
  readonly agent: AgentProgram;
  /** Of this host. */
  readonly plug: string;
  /** The agent's option that takes a plug, if the user has named it. */
  readonly plugOption: string | undefined;
  readonly timeoutMs: number;
  readonly log: Logger;
}

class PowerFence implements OpenedFence {
  readonly scope = "host";
  readonly #options: PowerFenceOptions;
  readonly #prefix: string;
  #plugOption: string | undefined;

  constructor(options: PowerFenceOptions) {
    this.#options = options;
    this.#prefix = `${basename(options.agent.name)}:`;
  }

  async enrol(signal: AbortSignal): Promise<string> {
    const { plug, log } = this.#options;
    const reason = await this.#doubtAboutOwnPlug(signal, OWN_STATUS_MS);
    // A fence only frees space, so an outage of its service must not keep members from starting.
    if (reason !== undefined)
      log.warn({ event: "fence.unverified", plug, reason }, "the fence agent does not show this host as on");
    return this.#prefix + plug;
  }

  async cut(
    tag: string,
    { isTagInUse, currentBootId = "" }: FenceTarget,
    signal: AbortSignal,
  ): Promise<string> {
    const plug = tag.slice(this.#prefix.length);
    if (!tag.startsWith(this.#prefix) || !PLUG.test(plug))
      throw new Error(`the member ran with another agent: ${tag}`);
    // The living member is in another boot, or the server would not ask. The name must agree too, since a plug may be copied by mistake.
    if (isTagInUse === true && currentBootId !== "") return `${plug} has restarted`;
    if (isTagInUse === true)
      throw new Error(`not run, because a member of another host has the plug ${plug} too`);
    const off = await this.#act({ action: "off", plug }, signal);
    if (off.code !== 0) throw new Error(`${plug} was not powered off: ${off.said}`);
    const status = await this.#act({ action: "status", plug }, signal);
    if (!status.isOff) throw new Error(`${plug} is not shown as off: ${status.said}`);
    return `${plug} is off`;
  }

  async examine(signal: AbortSignal): Promise<readonly FenceFinding[]> {
    const { agent, plug } = this.#options;
    const reason = await this.#doubtAboutOwnPlug(signal, Infinity);
    if (reason === undefined)
      return [{ text: `${agent.name} shows ${plug} as on; the right to power it off was not tried` }];
    const text = `${agent.name} does not show ${plug} as on: ${reason}`;
    return [{ text, remedy: "check the plug, the agent's options and its credentials" }];
  }

  /** Undefined if the agent shows this host as on. @throws {@link FenceSetupError} if the set-up is certainly wrong. */
  async #doubtAboutOwnPlug(signal: AbortSignal, limitMs: number): Promise<string | undefined> {
    const { agent, plug } = this.#options;
    // Not within the limit below: Python starts slowly on a busy host.
    this.#plugOption ??= await this.#findPlugOption(signal);
    const limit = signalWithin(limitMs, signal);
    const status = await this.#act({ action: "status", plug }, limit).catch((error: unknown) => {
      if (!limit.aborted || signal.aborted) throw error;
      return { code: -1, isOff: false, said: `no answer within ${limitMs / 1000} s` };
    });
    if (status.code === 0) return undefined;
    // The death of this member would be confirmed at once.
    if (status.isOff)
      throw new FenceSetupError({
        problem: `${agent.name} shows ${plug} as off, so that is not this host`,
        remedy: "give the right one with plug or plug-file",
      });
    const validation = await this.#act({ action: "validate-all", plug }, signal);
    if (validation.code === 0) return status.said;
    const problem = `${agent.name} refuses its options: ${validation.said}`;
    throw new FenceSetupError({ problem, remedy: 'correct them in the file given by the option "options"' });
  }

  /** An agent ignores an option that it lacks, and would then power off the one host that its other options name. */
  async #findPlugOption(signal: AbortSignal): Promise<string> {
    const { agent, plugOption } = this.#options;
    const metadata = await agent.metadata(signal);
    const has = (name: string): boolean => metadata.includes(`<parameter name="${name}"`);
    if (
      !metadata.includes('<action name="status"') ||
      /<action name="on"[^>]*(?:automatic|on_target)="1"/.test(metadata)
    )
      throw new FenceSetupError({
        problem: `${agent.name} is not an agent that can switch power and report its state`,
        remedy:
          "choose such an agent: a host that is only disconnected can write again when its path is restored",
      });
    const name = plugOption ?? (has("port_as_ip") ? "ip" : "plug");
    if (!has(name))
      throw new FenceSetupError({
        problem: `${agent.name} has no option "${name}"`,
        remedy: "name the option that selects a host with plug-option",
      });
    // The last three can make an agent say off about a host that runs.
    const barred = new Set([
      name,
      "action",
      "plug",
      "port",
      "missing_as_off",
      "network_fencing",
      "plug_separator",
    ]);
    const found = [...(await agent.options()).keys()].find((given) => barred.has(given.replaceAll("-", "_")));
    if (found === undefined) return name;
    throw new FenceSetupError({ problem: `the file of options sets "${found}"`, remedy: "remove that line" });
  }

  async #act(
    { action, plug }: Record<"action" | "plug", string>,
    signal: AbortSignal,
  ): ReturnType<AgentProgram["act"]> {
    const { agent, timeoutMs } = this.#options;
    this.#plugOption ??= await this.#findPlugOption(signal);
    // By themselves, agents wait only 20 to 150 s for a host to stop.
    const defaults = { power_timeout: String(Math.ceil(timeoutMs / 1000)) };
    return await agent.act({ defaults, own: { [this.#plugOption]: plug, action } }, signal);
  }
}
