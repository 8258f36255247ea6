// The mock's images: those that its tasks run, and a few that only the local node has. Its registry has every image
// except "missing".
import type { ServerResponse } from 'node:http';
import type { MockResponse } from './routes';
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
  /** The sizes of the images that only the local node has, keyed by name. */
  private readonly localOnly = new Map([['postgres:15.8', 431_000_000], ['registro.casa:5000/tienda:1.7.0', 96_000_000]]);
  /** The images that were removed from a node, as "NODE NAME". */
  private readonly removed = new Set<string>();

  constructor(private readonly world: World) {}

  private get localNode(): string {
    return [...this.world.nodes.keys()][0] ?? '';
  }

  private rows(): Row[] {
    const all = new Map<string, Set<string>>([...this.localOnly.keys()].map((name) => [name, new Set([this.localNode])]));
    for (const task of this.world.tasks.values()) {
      if (!task.image || !task.node || this.removed.has(`${task.node} ${task.image}`)) continue;
      all.set(task.image, (all.get(task.image) ?? new Set()).add(task.node));
    }
    return [...all].map(([name, nodes]) => ({ id: idOf(name), tags: [name], size: this.localOnly.get(name) ?? 20_000_000 * (1 + (name.length % 9)), created: this.world.now() - 90_000 * name.length, nodes: [...nodes] }));
  }

  private containers(node: string): object[] {
    const tasks = [...this.world.tasks.values()].filter((task) => task.node === node && task.wanted === 'running');
    return tasks.map(({ id, service, image = '' }) => ({
      Id: id, Names: [`/${id}`], Image: image, ImageID: idOf(image), State: 'running', Status: 'Up 2 hours', Labels: { 'com.docker.swarm.service.name': this.world.services.get(service)?.name },
    }));
  }

  private prune(): MockResponse {
    const freed = [...this.localOnly.values()].reduce((sum, size) => sum + size, 0);
    this.localOnly.clear();
    return { status: 200, body: { SpaceReclaimed: freed } };
  }

  private previewPrune(node: string): object {
    const unused = node === this.localNode ? [...this.localOnly] : [];
    return { Images: unused.map(([name]) => ({ Id: idOf(name), Tags: [name] })), Untagged: [], ReclaimableBytes: unused.reduce((sum, [, size]) => sum + size, 0) };
  }

  handle(method: string, path: string, node: string): MockResponse | null {
    if (path === '/containers/json') return { status: 200, body: this.containers(node) };
    if (path === '/panal/images') return { status: 200, body: this.rows() };
    if (path === '/images/json') return { status: 200, body: this.rows().filter(({ nodes }) => nodes.includes(node)).map(({ id, tags }) => ({ Id: id, RepoTags: tags })) };
    if (path === '/panal/image-prune-preview') return { status: 200, body: this.previewPrune(node) };
    if (path === '/images/prune') return this.prune();
    if (method !== 'DELETE' || !path.startsWith('/images/')) return null;
    const name = decodeURIComponent(path.slice('/images/'.length));
    if (!this.localOnly.delete(name)) this.removed.add(`${node} ${name}`);
    return { status: 200, body: [{ Untagged: name }] };
  }

  /** Streams the progress of a pull, layer by layer. */
  async pull(name: string, response: ServerResponse): Promise<void> {
    const write = (line: object) => response.write(`${JSON.stringify(line)}\r\n`);
    const pause = () => new Promise((resolve) => setTimeout(resolve, layerMs));
    response.writeHead(200, { 'Content-Type': 'application/json' });
    write({ status: `Pulling from ${name}` });
    await pause();
    if (name.startsWith('missing')) return void response.end(`${JSON.stringify({ error: `manifest for ${name} not found` })}\r\n`);
    layers.forEach((total, i) => write({ status: 'Downloading', id: `layer${i}`, progressDetail: { current: total / 4, total } }));
    for (let i = 0; i < layers.length && !response.destroyed; i += 1) {
      await pause();
      write({ status: 'Download complete', id: `layer${i}`, progressDetail: {} });
    }
    await pause();
    if (!response.destroyed) this.localOnly.set(name, 92_000_000);
    response.end();
  }
}
