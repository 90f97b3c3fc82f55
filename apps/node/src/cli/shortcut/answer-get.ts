/* Runs `holdfast get` within a member, by the same declaration and the same code as the command. */
import { type CommandAccess, type LocalSuper, superOf } from "@holdfast/volume-node/light";
import { Command } from "commander";
import { type GetCommand, printValues } from "../commands/get.ts";
import { declareGet } from "../commands/item-options.ts";
import { ExitCode, exitCodeFor } from "../exit-codes.ts";
import { refuseMistakes } from "../options/mistakes.ts";
import { errorText } from "../output/output.ts";
import type { ShortcutReply, ShortcutRequest } from "./shortcut-client.ts";

/** The member that answers. */
export interface GetSource {
  readonly url: string;
  readonly found: LocalSuper;
  readonly access: CommandAccess;
}

/** Options that mean the same in any process. */
const OPTIONS: ReadonlySet<string> = new Set(["dataset", "at", "keyEncoding", "json", "wait", "listen"]);

/** Each may add 1 MiB to a reply. */
const KEYS_MAX = 8;

/** The outcome of the call. @throws if the command must run the call and report the error itself. */
export async function answerGet(
  { words, isTerminal }: ShortcutRequest,
  source: GetSource,
): Promise<ShortcutReply & { readonly output: Buffer }> {
  const [command] = await Promise.all([parse(words), checkVolume(source)]);
  const parts: Uint8Array[] = [];
  const write = (data: string | Uint8Array): Promise<boolean> => {
    parts.push(typeof data === "string" ? Buffer.from(data) : data);
    return Promise.resolve(true);
  };
  const end = await printValues(source.access, command, { write, isTerminal }).then(
    () => ({ code: ExitCode.ok, errorText: "" }),
    (error: unknown) => {
      if (exitCodeFor(error) !== ExitCode.notFound) throw error;
      return { code: ExitCode.notFound, errorText: errorText(command.isJson, error) };
    },
  );
  const output = Buffer.concat(parts);
  return { ...end, output, outputBytes: output.length };
}

function parse(words: readonly string[]): Promise<GetCommand> {
  return new Promise((resolve, reject) => {
    const get = new Command("get").helpOption(false).configureOutput({ outputError: () => {} });
    declareGet(get, (command) => {
      if (command.keys.length > KEYS_MAX) throw new RangeError("the call has too many keys");
      const foreign = Object.keys(get.opts()).find((name) => !OPTIONS.has(name));
      if (foreign !== undefined) throw new RangeError(`the option ${foreign} is for the command itself`);
      resolve(command);
    });
    refuseMistakes(get);
    get.parseAsync([...words], { from: "user" }).catch(reject);
  });
}

/** The command would warn of a damaged super block, and would not take this member for a volume that was recreated. */
async function checkVolume({ url, found }: GetSource): Promise<void> {
  const { superBlock, device, damagedCopies } = await superOf(url);
  if (damagedCopies.length > 0 || device !== found.device || superBlock.fsid !== found.superBlock.fsid)
    throw new RangeError("the super blocks are not those that this member opened");
}
