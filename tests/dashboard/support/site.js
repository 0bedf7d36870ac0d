import { once } from 'node:events';
import { createServer } from 'node:http';

/** Runs a web server on a free loopback port while `use` runs. `use` receives its URL. */
export async function withSite(handler, use) {
  const server = createServer(handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    await use(`http://127.0.0.1:${server.address().port}`);
  } finally {
    server.close();
    server.closeAllConnections();
  }
}
