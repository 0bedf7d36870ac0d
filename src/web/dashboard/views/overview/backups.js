import { stat } from '../../../lib/components.js';
import { formatBytes, formatDuration, formatNumber } from '../../../lib/format.js';

/** @typedef {import('../../../lib/cluster.js').Cluster} Cluster */

/**
 * The newest good backup that any member knows of, if any member schedules backups.
 * @param {Cluster} cluster
 */
export function backupFigure({ members }) {
  const schedules = members.flatMap(({ status }) => status?.backup ?? []);
  const [latest] = schedules.flatMap((backup) => backup.latest ?? []).sort((a, b) => a.ageSeconds - b.ageSeconds);
  return schedules.length > 0 && (latest
    ? stat('Last backup', `${formatDuration(latest.ageSeconds)} ago`,
      `${formatBytes(latest.bytes)} at revision ${formatNumber(latest.revision)}`)
    : stat('Last backup', 'None', schedules[0].destination));
}

/**
 * The writes that a merge and restore would lose, if any member saves its changes.
 * @param {Cluster} cluster
 */
export function changesFigure({ members }) {
  const [newest] = members
    .flatMap(({ status }) => {
      const { ageSeconds, revision } = status?.backup?.changes ?? {};
      return typeof ageSeconds === 'number' && typeof revision === 'number' ? [{ ageSeconds, revision }] : [];
    })
    .sort((a, b) => a.ageSeconds - b.ageSeconds);
  return newest !== undefined && stat('A restore would lose', formatDuration(newest.ageSeconds),
    `changes after revision ${formatNumber(newest.revision)}`);
}
