// Commands that the dashboard suggests.
import { currentCluster } from './cluster.js';
import { command } from './components.js';
import { shellQuote } from './format.js';

/**
 * Shows a command that changes the cluster, with the flags that it needs to reach this node and to fail anywhere else.
 * @param {string} words The arguments after `quorate`.
 */
export function clusterCommand(words) {
  const cluster = currentCluster();
  const url = cluster?.members.find(({ isSelf }) => isSelf)?.clientUrls[0] ?? location.origin;
  const endpoints = /^http:\/\/(localhost|127\.0\.0\.1):2379$/.test(url) ? '' : ` --endpoints ${shellQuote(url)}`;
  const user = cluster?.user ? ` --user ${shellQuote(cluster.user)}` : '';
  const id = shellQuote(cluster?.self.clusterId ?? 'CLUSTER_ID');
  return command(`quorate${endpoints}${user} --cluster-id ${id} ${words}`);
}
