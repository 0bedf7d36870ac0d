import { once } from 'node:events';
import { createServer, request } from 'node:http';

/**
 * Runs `use` with the URL of a reverse proxy for a node. With `demands`, the proxy requires that Authorization header
 * from the browser. With `sends`, it replaces the header on the way to the node.
 */
export async function withProxy(node, { demands, sends }, use) {
  const server = createServer((incoming, outgoing) => {
    if (demands && incoming.headers.authorization !== demands) {
      outgoing.writeHead(401, { 'WWW-Authenticate': 'Basic realm="proxy"' }).end();
      return;
    }

    const headers = { ...incoming.headers, ...(sends && { authorization: sends }) };
    const upstream = request(node.url, { path: incoming.url, method: incoming.method, headers },
      (response) => response.pipe(outgoing.writeHead(response.statusCode, response.headers)));
    incoming.pipe(upstream).on('error', () => outgoing.destroy());
    outgoing.on('close', () => upstream.destroy());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    await use(`http://127.0.0.1:${server.address().port}`);
  } finally {
    server.close().closeAllConnections();
  }
}
