import { execFile, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { checkExit, throwIfCrashed } from './crashes.js';

export const executable = process.env.QUORATE
  || fileURLToPath(new URL('../../../src/Quorate.Cli/bin/Debug/net10.0/quorate', import.meta.url));

/** The environment without settings that would configure a node or a command. */
export const environment = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(QUORATE|ETCD|ETCDCTL)_/.test(name)));

const children = new Set();
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));

/** Starts the executable. `output` collects what it prints, and `stop()` kills it. */
export function startProcess(args) {
  const child = spawn(executable, args, { env: environment, stdio: ['ignore', 'pipe', 'pipe'] });
  const closed = new Promise((resolve) => child.on('close', resolve)).then(() => children.delete(child));
  const running = {
    child,
    output: '',
    async stop(signal = 'SIGKILL') {
      child.kill(signal);
      await closed;
      throwIfCrashed();
    },
  };
  children.add(child);
  child.on('close', () => checkExit(child, running.output));
  child.on('error', (error) => (running.output += `${error.message}\n`));
  [child.stdout, child.stderr].forEach((stream) => stream.on('data', (text) => (running.output += text)));
  return running;
}

// Below the ephemeral ports, so that no connection or other listener takes the port of a node that is not running.
// The test kit uses 13,000 to 22,000.
let nextPort = randomInt(23_000, 25_000);

export async function freePorts(count) {
  const ports = [];
  while (ports.length < count) {
    const port = nextPort++;
    const server = createServer().listen(port, '127.0.0.1');
    if (await once(server, 'listening').catch(() => false)) {
      await once(server.close(), 'close');
      ports.push(port);
    }
  }

  return ports;
}

/** Polls until the function returns something truthy, and returns that. Exceptions count as "not yet". */
export async function until(what, check) {
  let last;
  for (const deadline = Date.now() + 120_000; Date.now() < deadline; await delay(100)) {
    const result = await Promise.resolve().then(check).catch((error) => void (last = error));
    if (result) return result;
  }

  throw new Error(`Timed out waiting for ${what}.`, { cause: last });
}

/** One `quorate serve` process. */
class Node {
  process = null;

  constructor(name, clientPort, peerPort, directory) {
    Object.assign(this, { name, directory, args: [] });
    this.url = `http://127.0.0.1:${clientPort}`;
    this.peerUrl = `http://127.0.0.1:${peerPort}`;
  }

  get isRunning() {
    return this.process !== null && children.has(this.process.child);
  }

  /** Starts it, and waits until it accepts connections. */
  async start() {
    // The page does not retry a request that an election fails, so a short stall must not cause one.
    this.process = startProcess([
      'serve', '--name', this.name, '--data-dir', this.directory, '--listen-client-urls', this.url,
      '--advertise-client-urls', this.url, '--listen-peer-urls', this.peerUrl,
      '--initial-advertise-peer-urls', this.peerUrl, '--bcrypt-cost', '4', '--election-timeout', '3000', ...this.args]);
    await until(`${this.name} to start`, async () => !this.isRunning || (await fetch(`${this.url}/version`)).ok);
    if (!this.isRunning) throw new Error(`${this.name} exited at startup:\n${this.process.output}`);
  }

  async kill() {
    await this.process?.stop();
  }
}

/** Real nodes on free loopback ports. */
export class Cluster {
  nodes = [];

  /** Root's password, once `enableAuth` has been called. */
  password = null;

  /** Starts the nodes with extra flags for `serve`, and waits until all of them serve requests. */
  static async start({ names = ['n1', 'n2', 'n3'], args = [] } = {}) {
    const cluster = new Cluster();
    cluster.directory = await mkdtemp(join(tmpdir(), 'quorate-dashboard-'));
    try {
      await cluster.#create(names);
      const peers = cluster.nodes.map((node) => `${node.name}=${node.peerUrl}`).join(',');
      cluster.nodes.forEach((node) => (node.args = ['--initial-cluster', peers, ...args]));
      await cluster.heal();
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  get running() {
    return this.nodes.filter((node) => node.isRunning);
  }

  /** Starts the nodes that are not running, and waits until all are healthy. */
  async heal() {
    await Promise.all(this.nodes.filter((node) => !node.isRunning).map((node) => node.start()));
    await Promise.all(this.nodes.map((node) =>
      until(`${node.name} to be healthy`, async () => (await fetch(`${node.url}/health`)).ok)));
  }

  /** Starts an empty node that waits to be added. */
  async startSpare(name) {
    const [node] = await this.#create([name]);
    node.args = ['--initial-cluster-state', 'existing'];
    await node.start();
    return node;
  }

  /** Kills a node, which `heal` then no longer starts. */
  async discard(node) {
    await node.kill();
    this.nodes = this.nodes.filter((other) => other !== node);
  }

  /** The running node that leads. */
  leader() {
    return until('a leader', async () => {
      const { leader } = await this.http('GET', '/status');
      const node = this.running.find(({ name }) => name === leader.id);
      return node && (await this.http('GET', '/status', undefined, node)).role === 'leader' && node;
    });
  }

  /** Runs a client command and returns its output. It throws if the command fails. `http` is much faster. */
  async cli(...args) {
    return (await promisify(execFile)(executable, [...this.#clientFlags(), ...args], { env: environment })).stdout;
  }

  /** Starts a client command that keeps running, such as `watch`; see `startProcess`. */
  spawn(...args) {
    return startProcess([...this.#clientFlags(), ...args]);
  }

  /** Calls the HTTP API or the gateway, and returns the JSON. A body that is not a string is sent as JSON. */
  async http(method, path, body, node = this.running[0], user = 'root') {
    const response = await fetch(node.url + path, {
      method,
      body: typeof body === 'string' ? body : JSON.stringify(body),
      headers: this.password ? { Authorization: `Basic ${btoa(`${user}:${user}-password`)}` } : {},
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path} returned ${response.status}: ${text}`);
    return JSON.parse(text || 'null');
  }

  /**
   * Enables authentication with root and the given users, as in `{ alice: { prefix: 'app/', access: 'READWRITE' } }`.
   * A user's password is `NAME-password`.
   */
  async enableAuth(users = {}) {
    const auth = (path, body) => this.http('POST', `/v3/auth/${path}`, body);
    const base64 = (bytes) => Buffer.from(bytes).toString('base64');
    for (const [name, grant] of Object.entries({ root: null, ...users })) {
      await auth('user/add', { name, password: `${name}-password` });
      await auth('role/add', { name });
      await auth('user/grant', { user: name, role: name });
      if (grant?.prefix) {
        const end = Buffer.from(grant.prefix);
        end[end.length - 1]++;
        const perm = { permType: grant.access ?? 'READWRITE', key: base64(grant.prefix), range_end: base64(end) };
        await auth('role/grant', { name, perm });
      }
    }

    await auth('enable', {});
    this.password = 'root-password';
    this.users = ['root', ...Object.keys(users)];
  }

  /** Undoes `enableAuth`. */
  async disableAuth() {
    if (!this.password) return;
    await this.http('POST', '/v3/auth/disable', {});
    this.password = null;
    for (const name of this.users) {
      await this.http('POST', '/v3/auth/user/delete', { name });
      await this.http('POST', '/v3/auth/role/delete', { role: name });
    }
  }

  async stop() {
    await Promise.all(this.nodes.map((node) => node.kill()));
    await rm(this.directory, { recursive: true, force: true });
  }

  async #create(names) {
    const ports = await freePorts(2 * names.length);
    const nodes = names.map((name, at) =>
      new Node(name, ports[2 * at], ports[2 * at + 1], join(this.directory, `${ports[2 * at]}`)));
    this.nodes.push(...nodes);
    return nodes;
  }

  #clientFlags() {
    const user = this.password ? ['--user', `root:${this.password}`] : [];
    const timeouts = ['--dial-timeout', '60s', '--command-timeout', '60s'];
    return ['--endpoints', this.running.map((node) => node.url).join(','), ...timeouts, ...user];
  }
}
