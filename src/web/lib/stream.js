// The page's one stream of server-sent events. It is read with fetch, because EventSource cannot send a token.
import { ApiError, request, requireLogin } from './api.js';
import { dev } from './dev.js';
import { messageOf } from './format.js';

/** The node sends an event every second, so a longer silence means that it hangs or is cut off. */
const silenceMs = 8000;
const retryMs = 1000;

/** `quorate dev` switches to another node by itself, so the first retry is quick and shows no warning. */
const failoverMs = 300;

/** A browser allows only six connections to a host, so a hidden tab gives up its stream after this time. */
const hiddenMs = 30_000;

const events = new EventTarget();
const changes = new EventTarget();

/** @type {Set<() => Parameters<typeof import('./route.js').queryOf>[0]>} */
const paramSources = new Set();

/** @type {{state: 'connecting' | 'live' | 'lost', error: string | null}} */
let status = { state: 'connecting', error: null };
let reading = new AbortController();
let isStarted = false;
let nextAttempt = 0;
let hiding = 0;

/**
 * Handles the events of one type until the signal is aborted.
 * @param {string} type
 * @param {(data: any) => void} handler
 * @param {AbortSignal} [signal]
 */
export function onEvent(type, handler, signal) {
  events.addEventListener(type, (event) => handler(/** @type {CustomEvent} */ (event).detail), { signal });
}

/**
 * Adds query parameters to the stream until the signal is aborted. The function is called for every connection, so it
 * can resume after the last event that arrived.
 * @param {() => Parameters<typeof import('./route.js').queryOf>[0]} source
 * @param {AbortSignal} signal
 */
export function addParams(source, signal) {
  if (signal.aborted) return;
  paramSources.add(source);
  signal.addEventListener('abort', () => {
    paramSources.delete(source);
    reconnect();
  });
  reconnect();
}

export function connection() {
  return status;
}

/**
 * @param {() => void} handler Called when `connection()` has changed.
 * @param {AbortSignal} [signal]
 */
export function onConnection(handler, signal) {
  changes.addEventListener('change', handler, { signal });
}

export function startStream() {
  isStarted = true;
  setStatus('connecting');
  reconnect();
}

export function stopStream() {
  isStarted = false;
  disconnect();
}

/** Opens the stream again with the current parameters. No event of the previous connection follows. */
export function reconnect(delayMs = 0) {
  disconnect();
  if (isStarted) nextAttempt = setTimeout(connect, delayMs);
}

function disconnect() {
  clearTimeout(nextAttempt);
  reading.abort();
}

async function connect() {
  const own = (reading = new AbortController());
  const silent = new AbortController();
  let watchdog = setTimeout(() => silent.abort(), silenceMs);
  let error = null;
  let wasLive = false;
  try {
    const query = Object.assign({}, ...[...paramSources].map((source) => source()));
    const response = await request('ui/api/events', { query, signal: AbortSignal.any([own.signal, silent.signal]) });
    for await (const { type, data } of eventsOf(response)) {
      if (own.signal.aborted) return;
      clearTimeout(watchdog);
      watchdog = setTimeout(() => silent.abort(), silenceMs);
      if (type === 'error') {
        if (data.code === 'unauthenticated') requireLogin();
        throw new ApiError(500, data);
      }

      if (type === 'cluster') setStatus('live');
      wasLive = true;
      events.dispatchEvent(new CustomEvent(type, { detail: data }));
    }
  } catch (caught) {
    error = caught instanceof ApiError && caught.status > 0 ? messageOf(caught) : null;
  } finally {
    clearTimeout(watchdog);
  }

  if (own.signal.aborted) return;
  if (dev?.isSupervisor && wasLive) {
    reconnect(failoverMs);
  } else {
    setStatus('lost', error);
    reconnect(retryMs);
  }
}

/** @param {Response} response */
async function* eventsOf(response) {
  const reader = /** @type {ReadableStream} */ (response.body).pipeThrough(new TextDecoderStream()).getReader();
  let pending = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const blocks = (pending + chunk.value).split('\n\n');
    pending = blocks.pop() ?? '';
    for (const block of blocks) {
      const [, type, data] = /^event: (\S+)\ndata: (.*)$/s.exec(block) ?? [];
      if (type) yield { type, data: JSON.parse(data) };
    }
  }
}

/**
 * @param {'connecting' | 'live' | 'lost'} state
 * @param {string | null} [error]
 */
function setStatus(state, error = null) {
  if (status.state !== state || status.error !== error) {
    status = { state, error };
    changes.dispatchEvent(new Event('change'));
  }
}

function onVisibility() {
  clearTimeout(hiding);
  if (document.hidden) hiding = setTimeout(disconnect, hiddenMs);
  else if (reading.signal.aborted) reconnect();
}

document.addEventListener('visibilitychange', onVisibility);
onVisibility();
