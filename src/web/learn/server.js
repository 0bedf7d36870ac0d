// Where recordings come from: `quorate learn`, or the page itself if it was exported. See Recording.cs for the types.
import { ApiError, request } from '../lib/api.js';

/**
 * @typedef {{index: number, term: number, label: string, isDurable: boolean}} Entry
 * @typedef {{name: string, role: string, term: number, vote?: string, disk: string, isPaused: boolean, timer?: number,
 *   isVoteUnsynced: boolean, commit: number, trimmed: number, entries: Entry[], value?: string, voters: string[],
 *   outgoing: string[], learners: string[], votes?: number,
 *   followers: {name: string, match: number, next: number, state: string}[]}} LabNode
 * @typedef {{id: number, type: string, kind: string, granted?: boolean, text: string, from: string, to: string,
 *   name: string, term: number, sentAt: number, dueAt: number, dropped: boolean}} Message
 * @typedef {{kind: string, text: string, why: string, method?: string, note: string}} LabEvent
 * @typedef {{node: string, text: string, status: string, outcome: string}} ClientRequest
 * @typedef {{command: number, ticks?: number, now: number, nodes: LabNode[], messages: Message[], cuts: string[],
 *   events: LabEvent[], requests: ClientRequest[], violations: Record<string, string>}} Frame
 * @typedef {{situation: string, question: string, choices: string[], answer: number, explanation: string,
 *   from: number, to: number}} Step
 * @typedef {{commands: string[], frames: Frame[], lesson: {title: string, steps: Step[], summary: string},
 *   nodes: string[], timerMax: number, stopped?: string, source: string}} Recording
 * @typedef {{id: string, title: string, isLesson: boolean, text?: string, recording?: Recording}} CatalogEntry
 */

// As in ScenarioFile.cs. The server closes the connection on a much larger file, so its error would not arrive.
const mebibytesMax = 4;

const embedded = document.getElementById('catalog')?.textContent;

/** An exported page can only replay, because the Raft cores run in `quorate learn`. */
export const isOffline = Boolean(embedded);

/** @returns {Promise<CatalogEntry[]>} */
export async function readCatalog() {
  return embedded ? JSON.parse(embedded) : (await call('catalog')).json();
}

/**
 * @param {string | Blob} scenario
 * @param {number} from The first frame to return.
 * @returns {Promise<Recording>}
 */
export async function record(scenario, from = 0) {
  if (scenario instanceof File && scenario.size > mebibytesMax * 2 ** 20) {
    throw new Error(`The file ${scenario.name} is too large. A scenario can be at most ${mebibytesMax} MiB.`);
  }

  return (await call(`run?from=${from}`, scenario)).json();
}

/**
 * @param {'save' | 'export'} verb
 * @param {string} scenario
 * @param {string} name
 */
export async function download(verb, scenario, name) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(await (await call(verb, scenario)).blob());
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/**
 * @param {string} path
 * @param {string | Blob} [body]
 */
function call(path, body) {
  return request(`ui/api/learn/${path}`, { body }).catch((error) => {
    throw error instanceof ApiError && error.status === 400 ? error
      : new Error('The lab\'s server does not respond. Start it with "quorate learn".');
  });
}
