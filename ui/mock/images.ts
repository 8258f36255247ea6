// Images of a made-up swarm: those that its tasks run, and a few that only the page's engine has. A registry with
// everything but "nobody" is behind it.
import type { ServerResponse } from 'node:http';
import type { Answer } from './routes';
import type { World } from './world';

const layerMs = 300;
const layers = [3_000_000, 28_000_000, 61_000_000];

interface Row {
  id: string;
  tags: string[];
  size: number;
  created: number;
  nodes: string[];
}

const idOf = (name: string): string => `sha256:${Buffer.from(name).toString('hex').padEnd(64, '0').slice(0, 64)}`;

export class Images {
  /** Only on the page's engine, by name. */
  private readonly own = new Map([['postgres:15.8', 431_000_000], ['registro.casa:5000/tienda:1.7.0', 96_000_000]]);
  /** Removed there, while others keep it. */
  private readonly gone = new Set<string>();

  constructor(private readonly world: World) {}

  private get me(): string {
    return [...this.world.nodes.keys()][0] ?? '';
  }

  private rows(): Row[] {
    const all = new Map<string, Set<string>>([...this.own.keys()].map((name) => [name, new Set([this.me])]));
    for (const task of this.world.tasks.values()) {
      if (!task.image || !task.node || (task.node === this.me && this.gone.has(task.image))) continue;
      all.set(task.image, (all.get(task.image) ?? new Set()).add(task.node));
    }
    return [...all].map(([name, nodes]) => ({ id: idOf(name), tags: [name], size: this.own.get(name) ?? 20_000_000 * (1 + (name.length % 9)), created: this.world.now() - 90_000 * name.length, nodes: [...nodes] }));
  }

  private containers(): object[] {
    const here = [...this.world.tasks.values()].filter((task) => task.node === this.me && task.wanted === 'running');
    return here.map((task) => ({ Names: [`/${task.id}`], Labels: { 'com.docker.swarm.service.name': this.world.services.get(task.service)?.name }, ImageID: idOf(task.image ?? '') }));
  }

  private prune(): Answer {
    const freed = [...this.own.values()].reduce((sum, size) => sum + size, 0);
    this.own.clear();
    return { status: 200, body: { SpaceReclaimed: freed } };
  }

  answer(method: string, path: string): Answer | null {
    if (path === '/containers/json') return { status: 200, body: this.containers() };
    if (path === '/panal/images') return { status: 200, body: this.rows() };
    if (path === '/system/df') return { status: 200, body: { Images: [...this.own].map(([name, Size]) => ({ Id: idOf(name), RepoTags: [name], Size, SharedSize: 0, Containers: 0 })) } };
    if (path === '/images/prune') return this.prune();
    if (method !== 'DELETE' || !path.startsWith('/images/')) return null;
    const name = decodeURIComponent(path.slice('/images/'.length));
    if (!this.own.delete(name)) this.gone.add(name);
    return { status: 200, body: [{ Untagged: name }] };
  }

  /** A pull, layer by layer. */
  async send(name: string, to: ServerResponse): Promise<void> {
    const say = (line: object) => to.write(`${JSON.stringify(line)}\r\n`);
    const pause = () => new Promise((resolve) => setTimeout(resolve, layerMs));
    to.writeHead(200, { 'Content-Type': 'application/json' });
    say({ status: `Pulling from ${name}` });
    await pause();
    if (name.startsWith('nobody')) return void to.end(`${JSON.stringify({ error: `manifest for ${name} not found` })}\r\n`);
    layers.forEach((total, i) => say({ status: 'Downloading', id: `layer${i}`, progressDetail: { current: total / 4, total } }));
    for (let i = 0; i < layers.length && !to.destroyed; i += 1) {
      await pause();
      say({ status: 'Download complete', id: `layer${i}`, progressDetail: {} });
    }
    await pause();
    if (!to.destroyed) this.own.set(name, 92_000_000);
    to.end();
  }
}
