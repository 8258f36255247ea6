// A mock of the /lab routes of `panal ui`, with a shell that understands the tour's commands.
import type { WebSocket } from 'ws';
import type { LabState, LabNode } from '../src/lab/lab';
import { type LabSite, type SiteOptions, defaultSite, lanSite } from '../src/lab/site';
import type { NodeRow, ServiceRow } from '../src/state/rows';
import { handleRequest, stream } from './routes';
import { World } from './world';

const bootMs = 150;
const builtInSites: LabSite[] = [
  { ...defaultSite, name: lanSite, nat: 'none', subnet: '10.88.0.0/24' },
  { ...defaultSite, name: 'public', nat: 'none', subnet: '203.0.113.0/24' },
];

export class MockLab {
  private world = new World('laboratorio', false);
  private readonly state: LabState = { available: true, id: '', name: 'lab', state: 'none', step: '', nodes: [], sites: builtInSites, error: '' };
  /** Uploaded files, keyed by "MACHINE/NAME". */
  readonly files = new Map<string, string>();
  private readonly listeners = new Set<() => void>();

  // ---- Machines

  private notify(): void {
    for (const listener of this.listeners) listener();
  }

  private join(machine: LabNode, role: 'manager' | 'worker'): void {
    const row: NodeRow = { id: `n-${machine.name}`, name: machine.name, role, leader: machine.name === 'node1', state: 'ready', availability: 'active', address: machine.address };
    this.world.nodes.set(row.id, row);
    this.world.touch('nodes', row.id);
  }

  private addMachine(manager: boolean): LabNode {
    const number = this.state.nodes.length + 1;
    const created = { name: `node${number}`, address: `10.88.0.${number}`, site: lanSite, manager, power: false, network: true };
    this.state.nodes = [...this.state.nodes, created];
    setTimeout(() => {
      created.power = true;
      this.notify();
    }, bootMs * number);
    return created;
  }

  private up(managers: number, workers: number, placements: string[]): void {
    this.world = new World('laboratorio', false);
    Object.assign(this.state, { id: String(Date.now()), state: 'starting', step: 'nodes', nodes: [], sites: builtInSites });
    for (let i = 0; i < managers + workers; i += 1) this.addMachine(i < managers);
    for (const [site = '', names = ''] of placements.map((placement) => placement.split('='))) {
      if (!this.state.sites.some(({ name }) => name === site)) this.addSite({ ...defaultSite, name: site });
      for (const machine of this.state.nodes) if (names.split(',').includes(machine.name)) this.move(machine, site);
    }
    setTimeout(() => {
      for (const machine of this.state.nodes) this.join(machine, machine.manager ? 'manager' : 'worker');
      Object.assign(this.state, { state: 'up', step: '' });
      this.notify();
    }, bootMs * (managers + workers + 2));
  }

  private addSite(options: SiteOptions): void {
    const number = this.state.sites.length - builtInSites.length + 1;
    this.state.sites = [...this.state.sites, { ...options, subnet: `192.168.${number}.0/24`, address: `203.0.113.${100 + number}` }];
  }

  private move(machine: LabNode, site: string): void {
    const subnet = this.state.sites.find(({ name }) => name === site)?.subnet ?? '';
    Object.assign(machine, { site, address: subnet.replace('0/24', machine.name.replace('node', '')) });
  }

  /** Every import succeeds, except that of "missing". */
  private importImage(name: string): void {
    Object.assign(this.state, { image: { name, here: false }, error: '' });
    setTimeout(() => {
      Object.assign(this.state, name === 'missing' ? { image: undefined, error: 'missing: not found' } : { image: { name, here: true } });
      this.notify();
    }, bootMs);
  }

  /** `path` is relative to /lab. */
  handle(method: string, path: string, query: URLSearchParams, body: unknown): { status: number; body?: unknown } {
    const request = (body ?? {}) as { managers?: number; workers?: number; on?: boolean; alone?: boolean; port?: number; image?: string; site?: string; sites?: string[] };
    const [, name = '', rest = ''] = /^\/nodes\/(\w+)\/?(.*)$/.exec(path) ?? [];
    const machine = this.state.nodes.find((item) => item.name === name);
    if (rest === 'files') {
      const file = `${name}/${query.get('name')}`;
      if (this.files.has(file) && !query.get('replace')) return { status: 409, body: { message: `${query.get('name')} is there already, in /root` } };
      this.files.set(file, String(body));
      return { status: 200, body: { folder: '/root' } };
    }
    if (path === '/engine/swarm') return { status: 200, body: { JoinTokens: { Worker: 'SWMTKN-1-mock' } } };
    if (path.startsWith('/engine/')) return handleRequest(this.world, method, path.slice('/engine'.length), query, body);
    if (path === '/ports') return { status: 200, body: { port: request.port } };
    if (path === '/up') this.up(request.managers ?? 3, request.workers ?? 2, request.sites ?? []);
    else if (path === '/down') Object.assign(this.state, { state: 'none', nodes: [] });
    else if (path === '/images') this.importImage(request.image ?? '');
    else if (path === '/sites') this.addSite(body as SiteOptions);
    else if (path.startsWith('/sites/')) this.state.sites = this.state.sites.filter((site) => path !== `/sites/${site.name}`);
    else if (path === '/nodes') {
      const created = this.addMachine(false);
      this.move(created, request.site ?? lanSite);
      if (request.alone) created.alone = true;
      else this.join(created, 'worker');
    } else if (!machine) return { status: 404, body: { message: `no node ${name} in the playground` } };
    else if (rest === 'site') this.move(machine, request.site ?? lanSite);
    else if (method === 'DELETE') {
      this.state.nodes = this.state.nodes.filter((item) => item !== machine);
      this.world.nodes.delete(`n-${name}`);
    } else {
      machine[rest === 'power' ? 'power' : 'network'] = request.on ?? false;
      const row = this.world.nodes.get(`n-${name}`);
      if (row) this.world.power(row, request.on ?? false);
    }
    this.notify();
    return { status: 202, body: {} };
  }

  stream(path: string, query: URLSearchParams, socket: WebSocket): void {
    const send = (line: unknown) => socket.send(Buffer.from(`${JSON.stringify(line)}\n`));
    if (path === '') {
      const listener = () => send(this.state);
      listener();
      this.listeners.add(listener);
      socket.on('close', () => this.listeners.delete(listener));
    } else if (path === '/ask') {
      const timer = setInterval(() => send({ address: '10.88.0.1', answered: true, text: this.greeting() }), 200);
      socket.on('close', () => clearInterval(timer));
    } else if (path.startsWith('/engine/')) stream(this.world, path.slice('/engine'.length), query, socket);
    else this.shell(path.split('/')[2] ?? '', socket);
  }

  // ---- Shell commands

  private app(): ServiceRow | undefined {
    return [...this.world.services.values()].find((service) => service.name === 'app');
  }

  private greeting(): string {
    return `Saludos desde k2v9x0c1fq7m, version ${this.app()?.image?.split(':')[1] ?? '?'}`;
  }

  private run(name: string, line: string): string {
    const args = line.split(/\s+/);
    const last = args.at(-1) ?? '';
    const app = this.app();
    const image = /saludos:\d/.exec(line)?.[0]?.replace(':3', ':broken') ?? '';
    const machine = this.state.nodes.find((item) => item.name === name);
    if (line.startsWith('panal swarm join ') && machine) this.join(machine, 'worker');
    else if (line.startsWith('panal service create')) {
      this.world.create({ name: 'app', mode: 'replicated', wanted: 3, image, ports: [{ published: 3000, target: 3000, protocol: 'tcp' }] });
    } else if (line.startsWith('panal service scale') && app) this.world.scale(app, Number(last.split('=')[1]));
    else if (line.startsWith('panal service update') && app) this.world.update(app, image);
    else if (line.startsWith('panal service rollback') && app) this.world.rollback(app);
    else if (line.startsWith('panal node update')) {
      const node = this.world.nodes.get(`n-${last}`);
      if (node) this.world.availability(node, line.includes('drain') ? 'drain' : 'active');
    } else if (line.startsWith('curl')) return this.greeting();
    else if (line === 'panal node ls') return [...this.world.nodes.values()].map((node) => `${node.name}   ${node.state}`).join('\n');
    else return `mock: ${line}`;
    return last;
  }

  private shell(name: string, socket: WebSocket): void {
    const prompt = `\u001b[1;33m${name} $\u001b[0m `;
    const write = (text: string) => socket.send(Buffer.from(text.replaceAll('\n', '\r\n')));
    let typed = '';
    write(prompt);
    socket.on('message', (data: Buffer, isBinary: boolean) => {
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
