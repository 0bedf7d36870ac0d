const whole = new Intl.NumberFormat('en');
const short = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const clock = new Intl.DateTimeFormat('en', { timeStyle: 'medium', hourCycle: 'h23' });

/** @param {number | bigint} value As in `1,234,567`. */
export function formatNumber(value) {
  return whole.format(value);
}

/** @param {number} value As in `1.23M`. */
export function formatCompact(value) {
  return compact.format(value);
}

/** @param {number} bytes As in `1.5 MiB`. */
export function formatBytes(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** power;
  return `${value >= 1000 ? whole.format(Math.round(value)) : short.format(value)} ${units[power]}`;
}

/** @param {number} ms As in `250 µs`, `12.5 ms` or `1.2 s`. */
export function formatLatency(ms) {
  if (ms >= 1000) return `${short.format(ms / 1000)} s`;
  return ms >= 1 || ms === 0 ? `${short.format(ms)} ms` : `${short.format(ms * 1000)} µs`;
}

/** @param {number} seconds As in `45s`, `3m 20s` or `2d 4h`. */
export function formatDuration(seconds) {
  const total = Math.max(0, Math.floor(seconds));
  const parts = [
    `${Math.floor(total / 86400)}d`, `${Math.floor(total / 3600) % 24}h`, `${Math.floor(total / 60) % 60}m`,
    `${total % 60}s`];
  const first = parts.findIndex((part) => !part.startsWith('0'));
  return first < 0 ? '0s' : parts.slice(first, first + 2).filter((part) => !part.startsWith('0')).join(' ');
}

/** @param {number} unixMs As in `14:03:09`, in the browser's time zone. */
export function formatTime(unixMs) {
  return clock.format(unixMs);
}

/**
 * As in `2026-03-01 14:03:09.512+01:00`, in the browser's time zone. The milliseconds and the offset make it select the
 * same state wherever it is pasted.
 * @param {number} unixMs
 */
export function formatDateTime(unixMs) {
  const offsetMs = -60_000 * new Date(unixMs).getTimezoneOffset();
  const offset = (offsetMs < 0 ? '-' : '+') + new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
  return new Date(unixMs + offsetMs).toISOString().slice(0, 23).replace('T', ' ') + (offsetMs === 0 ? 'Z' : offset);
}

/**
 * As in `1 key` or `2 keys`.
 * @param {number} count
 * @param {string} one
 */
export function plural(count, one, many = `${one}s`) {
  return `${formatNumber(count)} ${count === 1 ? one : many}`;
}

/** @param {unknown} error Its message as a sentence. The API's messages are lowercase clauses. */
export function messageOf(error) {
  const text = (error instanceof Error ? error.message : String(error)).replace(/^etcdserver: /, '');
  return text.replace(/^[a-z](?=[a-z]*[,:]? )/, (first) => first.toUpperCase()) + (/[.?!]$/.test(text) ? '' : '.');
}

/** @param {string} text Quoted for a POSIX shell, if it needs to be. */
export function shellQuote(text) {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll('\'', '\'\\\'\'')}'`;
}
