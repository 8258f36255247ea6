// The routes of Docker's API, and of Panal's own, that the page uses.
import type { WebSocket } from 'ws';
import type { ServiceSpec } from '../src/actions/spec';
import { ofNode } from './nodes';
import { createService, ofService, serviceBody } from './services';
import { shell } from './shell';
import type { World } from './world';

export interface Answer {
  status: number;
  body?: unknown;
}

const missing = (what: string): Answer => ({ status: 404, body: { message: `${what} not found` } });

export function answer(world: World, method: string, path: string, query: URLSearchParams, body: unknown): Answer {
  if (path === '/services') return { status: 200, body: [...world.services.values()].map((one) => serviceBody(world, one)) };
  const kept = world.images.answer(method, path) ?? world.stock.answer(method, path, query, body, world);
  if (kept) return kept;
  if (path.startsWith('/distribution/')) return { status: 200, body: { Descriptor: { digest: `sha256:${'0'.repeat(64)}` } } };
  const [, kind = '', id = '', rest = ''] = /^\/(services|nodes|containers|exec|mock|panal)\/([^/]+)(\/.*)?$/.exec(decodeURIComponent(path)) ?? [];
  if (kind === 'services' && id === 'create') return createService(world, body as ServiceSpec);
  if (kind === 'services') return ofService(world, method, rest, query, body, id);
  const node = world.nodes.get(id) ?? [...world.nodes.values()].find((one) => one.name === id);
  if (kind === 'nodes') return node ? ofNode(world, method, query, body, node) : missing(`node ${id}`);
  if (kind === 'containers' && (rest === '/start' || rest === '/stop')) {
    const task = world.tasks.get(id);
    if (!task) return missing(`container ${id}`);
    task.wanted = rest === '/start' ? 'running' : 'shutdown';
    world.put(task, rest === '/start' ? 'running' : 'shutdown');
    return { status: 204 };
  }
  if (kind === 'containers' && rest === '/exec') return { status: 201, body: { Id: `exec-${id}` } };
  // For tests: a node's plug, as POST /mock/NODE {"on": false}
  if (kind === 'mock' && node) {
    world.power(node, (body as { on: boolean }).on);
    return { status: 200 };
  }
  return missing('page');
}

/** Docker's frame around a piece of a log. */
function frame(text: string, source = 1): Buffer {
  const payload = Buffer.from(text);
  const head = Buffer.alloc(8);
  head.writeUInt8(source, 0);
  head.writeUInt32BE(payload.length, 4);
  return Buffer.concat([head, payload]);
}

const sayings = ['GET /productos 200 12ms', 'GET /buscar?q=<img src=x onerror=alert(1)> 200 9ms', 'GET /carrito 200 7ms', '\u001b[33mWARN\u001b[0m slow query: 812 ms', 'POST /pedido 201 31ms', 'listening on :3000'];

function sendLogs(world: World, service: string, query: URLSearchParams, to: WebSocket): void {
  let turn = 0;
  const one = () => {
    const tasks = world.of(service);
    const task = tasks[turn % Math.max(tasks.length, 1)];
    if (!task) return;
    const details = `com.docker.swarm.node.id=${task.node ?? ''},com.docker.swarm.service.id=${service},com.docker.swarm.task.id=${task.id}`;
    const stamp = new Date().toISOString().replace('Z', '000000Z');
    to.send(frame(`${query.get('timestamps') ? `${stamp} ` : ''}${details} ${sayings[turn % sayings.length]}\n`, turn % 6 === 3 ? 2 : 1));
    turn += 1;
  };
  for (let i = 0; i < 40; i += 1) one();
  const timer = setInterval(one, world.isStill ? 60_000 : 700);
  to.on('close', () => clearInterval(timer));
}

function sendFigures(world: World, service: string, node: string, to: WebSocket): void {
  const one = () => {
    const tasks = (node ? [...world.tasks.values()].filter((task) => task.node === node && task.state === 'running') : world.of(service)).map((task, i) => [task.id, { cpu: 0.05 * (i + 1), memory: (60 + 20 * i) * 2 ** 20, requests: 6 + i, ...(service === 's-tienda' && { counted: true, answered: 40 + i }) }]);
    to.send(Buffer.from(`${JSON.stringify({ tasks: Object.fromEntries(tasks) })}\n`));
  };
  one();
  const timer = setInterval(one, 2000);
  to.on('close', () => clearInterval(timer));
}

export function stream(world: World, path: string, query: URLSearchParams, to: WebSocket): void {
  const logs = /^\/(?:services|containers)\/([^/]+)\/logs$/.exec(path);
  if (path === '/panal/changes') {
    const stop = world.listen((line) => to.send(Buffer.from(`${JSON.stringify(line)}\n`)));
    const beat = setInterval(() => to.send(Buffer.from('{}\n')), 30_000);
    to.on('close', () => {
      stop();
      clearInterval(beat);
    });
  } else if (logs?.[1]) sendLogs(world, logs[1], query, to);
  else if (path === '/panal/figures') sendFigures(world, query.get('service') ?? '', query.get('node') ?? '', to);
  else if (/^\/exec\/[^/]+\/ws$/.test(path)) shell(to);
  else to.close(4404, `no page ${path}`);
}
