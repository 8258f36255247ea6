// A made-up playground: /lab as `panal ui` answers it, with a shell that knows the commands of the tour.
import type { WebSocket } from 'ws';
import type { LabLine, LabNode } from '../src/lab/lab';
import type { NodeRow, ServiceRow } from '../src/state/rows';
import { answer, stream } from './routes';
import { World } from './world';

const bootMs = 150;

export class MockLab {
  private world = new World('laboratorio', false);
  private readonly line: LabLine = { available: true, id: '', name: 'lab', state: 'none', step: '', nodes: [], error: '' };
  /** What was sent, by machine and name. */
  readonly files = new Map<string, string>();
  private readonly listeners = new Set<() => void>();

  // ---- machines

  private tell(): void {
    for (const hear of this.listeners) hear();
  }

  private join(machine: LabNode, role: 'manager' | 'worker'): void {
    const row: NodeRow = { id: `n-${machine.name}`, name: machine.name, role, leader: machine.name === 'node1', state: 'ready', availability: 'active', address: machine.address };
    this.world.nodes.set(row.id, row);
    this.world.touch('nodes', row.id);
  }

  private machine(manager: boolean): LabNode {
    const number = this.line.nodes.length + 1;
    const made = { name: `node${number}`, address: `10.88.0.${number}`, manager, power: false, network: true };
    this.line.nodes = [...this.line.nodes, made];
    setTimeout(() => {
      made.power = true;
      this.tell();
    }, bootMs * number);
    return made;
  }

  private up(managers: number, workers: number): void {
    this.world = new World('laboratorio', false);
    Object.assign(this.line, { id: String(Date.now()), state: 'starting', step: 'nodes', nodes: [] });
    for (let i = 0; i < managers + workers; i += 1) this.machine(i < managers);
    setTimeout(() => {
      for (const machine of this.line.nodes) this.join(machine, machine.manager ? 'manager' : 'worker');
      Object.assign(this.line, { state: 'up', step: '' });
      this.tell();
    }, bootMs * (managers + workers + 2));
  }

  /** From a registry that has everything but "nobody". */
  private bring(name: string): void {
    Object.assign(this.line, { image: { name, here: false }, error: '' });
    setTimeout(() => {
      Object.assign(this.line, name === 'nobody' ? { image: undefined, error: 'nobody: not found' } : { image: { name, here: true } });
      this.tell();
    }, bootMs);
  }

  /** `path`: below /lab. */
  answer(method: string, path: string, query: URLSearchParams, body: unknown): { status: number; body?: unknown } {
    const wish = (body ?? {}) as { managers?: number; workers?: number; on?: boolean; alone?: boolean; port?: number; image?: string };
    const [, name = '', rest = ''] = /^\/nodes\/(\w+)\/?(.*)$/.exec(path) ?? [];
    const machine = this.line.nodes.find((one) => one.name === name);
    if (rest === 'files') {
      const file = `${name}/${query.get('name')}`;
      if (this.files.has(file) && !query.get('replace')) return { status: 409, body: { message: `${query.get('name')} is there already, in /root` } };
      this.files.set(file, String(body));
      return { status: 200, body: { folder: '/root' } };
    }
    if (path === '/engine/swarm') return { status: 200, body: { JoinTokens: { Worker: 'SWMTKN-1-mock' } } };
    if (path.startsWith('/engine/')) return answer(this.world, method, path.slice('/engine'.length), query, body);
    if (path === '/ports') return { status: 200, body: { port: wish.port } };
    if (path === '/up') this.up(wish.managers ?? 3, wish.workers ?? 2);
    else if (path === '/down') Object.assign(this.line, { state: 'none', nodes: [] });
    else if (path === '/images') this.bring(wish.image ?? '');
    else if (path === '/nodes') {
      const made = this.machine(false);
      if (wish.alone) made.alone = true;
      else this.join(made, 'worker');
    } else if (!machine) return { status: 404, body: { message: `no node ${name} in the playground` } };
    else if (method === 'DELETE') {
      this.line.nodes = this.line.nodes.filter((one) => one !== machine);
      this.world.nodes.delete(`n-${name}`);
    } else {
      machine[rest === 'power' ? 'power' : 'network'] = wish.on ?? false;
      const row = this.world.nodes.get(`n-${name}`);
      if (row) this.world.power(row, wish.on ?? false);
    }
    this.tell();
    return { status: 202, body: {} };
  }

  stream(path: string, query: URLSearchParams, to: WebSocket): void {
    const send = (line: unknown) => to.send(Buffer.from(`${JSON.stringify(line)}\n`));
    if (path === '') {
      const hear = () => send(this.line);
      hear();
      this.listeners.add(hear);
      to.on('close', () => this.listeners.delete(hear));
    } else if (path === '/ask') {
      const timer = setInterval(() => send({ address: '10.88.0.1', answered: true, text: this.greeting() }), 200);
      to.on('close', () => clearInterval(timer));
    } else if (path.startsWith('/engine/')) stream(this.world, path.slice('/engine'.length), query, to);
    else this.shell(path.split('/')[2] ?? '', to);
  }

  // ---- commands

  private app(): ServiceRow | undefined {
    return [...this.world.services.values()].find((service) => service.name === 'app');
  }

  private greeting(): string {
    return `Saludos desde k2v9x0c1fq7m, version ${this.app()?.image?.split(':')[1] ?? '?'}`;
  }

  private run(name: string, line: string): string {
    const words = line.split(/\s+/);
    const last = words.at(-1) ?? '';
    const app = this.app();
    const image = /saludos:\d/.exec(line)?.[0]?.replace(':3', ':broken') ?? '';
    const machine = this.line.nodes.find((one) => one.name === name);
    if (line.startsWith('docker swarm join ') && machine) this.join(machine, 'worker');
    else if (line.startsWith('docker service create')) {
      this.world.create({ name: 'app', mode: 'replicated', wanted: 3, image, ports: [{ published: 3000, target: 3000, protocol: 'tcp' }] });
    } else if (line.startsWith('docker service scale') && app) this.world.scale(app, Number(last.split('=')[1]));
    else if (line.startsWith('docker service update') && app) this.world.update(app, image);
    else if (line.startsWith('docker service rollback') && app) this.world.rollback(app);
    else if (line.startsWith('docker node update')) {
      const node = this.world.nodes.get(`n-${last}`);
      if (node) this.world.availability(node, line.includes('drain') ? 'drain' : 'active');
    } else if (line.startsWith('curl')) return this.greeting();
    else if (line === 'docker node ls') return [...this.world.nodes.values()].map((node) => `${node.name}   ${node.state}`).join('\n');
    else return `mock: ${line}`;
    return last;
  }

  private shell(name: string, to: WebSocket): void {
    const prompt = `\u001b[1;33m${name} $\u001b[0m `;
    const write = (text: string) => to.send(Buffer.from(text.replaceAll('\n', '\r\n')));
    let typed = '';
    write(prompt);
    to.on('message', (data: Buffer, isBinary: boolean) => {
      if (!isBinary) return;
      for (const key of data.toString()) {
        if (key !== '\r') {
          typed += key;
          write(key);
          continue;
        }
        write(`\n${typed ? `${this.run(name, typed)}\n` : ''}${prompt}`);
        typed = '';
      }
    });
  }
}
