import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const folder = fileURLToPath(new URL('../../../artifacts/crashes', import.meta.url));
const crashSignals = ['SIGILL', 'SIGABRT', 'SIGBUS', 'SIGFPE', 'SIGSEGV'];

// `quorate dev` prints its nodes' logs, and 128 plus the signal as their exit codes.
const crashOutput = /Crash report for quorate |\) exited with code 13[24569]\b/;
const charactersShown = 4000;
const reports = [];

/** Saves the evidence if a process has crashed, or if it is a node that exited without being stopped. */
export function checkExit(child, output) {
  const isUnexpected = child.spawnargs.includes('serve') && !child.killed;
  if (!isUnexpected && !crashSignals.includes(child.signalCode) && !crashOutput.test(output)) return;

  const status = child.signalCode ?? child.exitCode;
  const summary = `Process ${child.pid} exited with status ${status}: ${child.spawnargs.join(' ')}`;
  const file = join(folder, `${Date.now()}-${child.pid}.log`);
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, `${summary}\n${output}`);
  reports.push(`${summary}\nThe whole log is in ${file}. It ends with:\n${output.slice(-charactersShown)}`);
}

/** Throws if a process has exited unexpectedly since the last call. */
export function throwIfCrashed() {
  if (reports.length > 0) throw new Error(reports.splice(0).join('\n'));
}
