// A mock of the Docker API routes and Panal extensions that the web UI uses.
import type { WebSocket } from 'ws';
import type { ServiceSpec } from '../src/actions/spec';
import { historyOf } from './history';
import { handleNode } from './nodes';
import { handlePaths } from './paths';
import { summaryOf } from './projects';
import { createService, handleService, serviceBody } from './services';
import { shell } from './shell';
import { statusOf, verdictsOf } from './status';
import type { World } from './world';

export interface MockResponse {
  status: number;
  body?: unknown;
}

const notFound = (what: string): MockResponse => ({ status: 404, body: { message: `${what} not found` } });

const fixedBodies: Record<string, unknown> = {
  '/panal/whoami': { Role: 'admin' },
  '/panal/users': [{ Name: 'ana', Role: 'admin', Password: true }, { Name: 'ci', Role: 'deploy', Stacks: ['tienda'] }],
  '/panal/web': { Enabled: false },
  '/panal/alerts': { Channels: [], Open: [] },
  '/panal/git': { Sources: [], Projects: [] },
  '/panal/audit': { Entries: [{ Time: '2026-03-01T03:00:00Z', User: 'ci', Action: 'service update', Object: 'api', Result: 'denied' }], Warnings: [] },
  '/panal/volume-usage': [{ Name: 'datos', SizeBytes: 41_000_000 }],
};

/** Splits a path into the node that it addresses, by default the connected one, and the rest. */
function splitNode(world: World, path: string): [node: string, path: string] {
  const [, node = [...world.nodes.keys()][0] ?? '', rest = path] = /^\/panal\/nodes\/([^/]+)\/engine(.*)$/.exec(path) ?? [];
  return [node, rest];
}

export function handleRequest(world: World, method: string, fullPath: string, query: URLSearchParams, body: unknown): MockResponse {
  const [addressed, path] = splitNode(world, fullPath);
  if (Object.hasOwn(fixedBodies, path)) return { status: 200, body: fixedBodies[path] };
  if (path === '/panal/projects/summary') return { status: 200, body: summaryOf(world, query.get('name')) };
  if (path.startsWith('/panal/history/')) return { status: 200, body: historyOf(world, path.slice('/panal/history/'.length), query) };
  if (path.includes('/deployments/')) return { status: 200, body: { Result: 'succeeded' } };
  if (path === '/services') return { status: 200, body: [...world.services.values()].map((item) => serviceBody(world, item)) };
  if (path.startsWith('/panal/stacks/')) return { status: 200, body: { Revisions: [] } };
  if (path === '/panal/status') return { status: world.statusCode, body: statusOf(world) };
  if (path.startsWith('/panal/services/')) return { status: 200, body: verdictsOf(world).find(({ ID }) => path === `/panal/services/${ID}/verdict`) };
  if (path === '/panal/paths') return handlePaths(world, query.get('node') ?? '');
  const handled = world.images.handle(method, path, addressed) ?? world.resources.handle(method, path, query, body, world);
  if (handled) return handled;
  if (path.startsWith('/distribution/')) return { status: 200, body: { Descriptor: { digest: `sha256:${'0'.repeat(64)}` } } };
  const [, kind = '', id = '', rest = ''] = /^\/(services|nodes|containers|exec|mock|panal)\/([^/]+)(\/.*)?$/.exec(decodeURIComponent(path)) ?? [];
  if (kind === 'services' && id === 'create') return createService(world, body as ServiceSpec);
  if (kind === 'services') return handleService(world, method, rest, query, body, id);
  const node = world.nodes.get(id) ?? [...world.nodes.values()].find((item) => item.name === id);
  if (kind === 'nodes') return node ? handleNode(world, method, query, body, node) : notFound(`node ${id}`);
  if (kind === 'containers' && (rest === '/start' || rest === '/stop')) {
    const task = world.tasks.get(id);
    if (!task) return notFound(`container ${id}`);
    task.wanted = rest === '/start' ? 'running' : 'shutdown';
    world.setState(task, rest === '/start' ? 'running' : 'shutdown');
    return { status: 204 };
  }
  if (kind === 'containers' && rest === '/exec') return { status: 201, body: { Id: `exec-${id}` } };
  // Tests power a node off with POST /mock/NODE {"on": false}.
  if (kind === 'mock' && node) {
    world.power(node, (body as { on: boolean }).on);
    return { status: 200 };
  }
  return notFound('page');
}

/** Wraps text in a frame of Docker's multiplexed stream. */
function frame(text: string, source = 1): Buffer {
  const payload = Buffer.from(text);
  const head = Buffer.alloc(8);
  head.writeUInt8(source, 0);
  head.writeUInt32BE(payload.length, 4);
  return Buffer.concat([head, payload]);
}

const sampleLogLines = ['GET /productos 200 12ms', 'GET /buscar?q=<img src=x onerror=alert(1)> 200 9ms', 'GET /carrito 200 7ms', '\u001b[33mWARN\u001b[0m slow query: 812 ms', 'POST /pedido 201 31ms', 'listening on :3000'];

function sendLogs(world: World, service: string, query: URLSearchParams, socket: WebSocket): void {
  let lineNumber = 0;
  const sendLine = () => {
    const tasks = world.activeTasks(service);
    const task = tasks[lineNumber % Math.max(tasks.length, 1)];
    if (!task) return;
    const details = `com.docker.swarm.node.id=${task.node ?? ''},com.docker.swarm.service.id=${service},com.docker.swarm.task.id=${task.id}`;
    const stamp = new Date().toISOString().replace('Z', '000000Z');
    socket.send(frame(`${query.get('timestamps') ? `${stamp} ` : ''}${details} ${sampleLogLines[lineNumber % sampleLogLines.length]}\n`, lineNumber % 6 === 3 ? 2 : 1));
    lineNumber += 1;
  };
  for (let i = 0; i < 40; i += 1) sendLine();
  const timer = setInterval(sendLine, world.isFrozen ? 60_000 : 700);
  socket.on('close', () => clearInterval(timer));
}

function sendStats(world: World, service: string, node: string, socket: WebSocket): void {
  const sendSample = () => {
    const tasks = (node ? [...world.tasks.values()].filter((task) => task.node === node && task.state === 'running') : world.activeTasks(service)).map((task, i) => [task.id, { cpu: 0.05 * (i + 1), memory: (60 + 20 * i) * 2 ** 20, requests: 6 + i, ...(service === 's-tienda' && { counted: true, answered: 40 + i }) }]);
    socket.send(Buffer.from(`${JSON.stringify({ tasks: Object.fromEntries(tasks) })}\n`));
  };
  sendSample();
  const timer = setInterval(sendSample, 2000);
  socket.on('close', () => clearInterval(timer));
}

export function stream(world: World, fullPath: string, query: URLSearchParams, socket: WebSocket): void {
  const [, path] = splitNode(world, fullPath);
  const logs = /^\/(?:services|containers)\/([^/]+)\/logs$/.exec(path);
  if (path === '/panal/changes') {
    const stop = world.listen((line) => socket.send(Buffer.from(`${JSON.stringify(line)}\n`)));
    const heartbeat = setInterval(() => socket.send(Buffer.from('{}\n')), 30_000);
    socket.on('close', () => {
      stop();
      clearInterval(heartbeat);
    });
  } else if (logs?.[1]) sendLogs(world, logs[1], query, socket);
  else if (path.startsWith('/tasks/')) {
    socket.send(frame(`${new Date().toISOString()} cannot open <b>app.conf</b>\n`, 2));
    socket.close(1000);
  } else if (path === '/panal/figures') sendStats(world, query.get('service') ?? '', query.get('node') ?? '', socket);
  else if (/^\/exec\/[^/]+\/ws$/.test(path)) shell(socket);
  else socket.close(4404, `no page ${path}`);
}
