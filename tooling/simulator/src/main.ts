#!/usr/bin/env node
import { runCommand } from "./command.ts";

process.exitCode = await runCommand(process, process.argv.slice(2));
