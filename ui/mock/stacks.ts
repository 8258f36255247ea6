// What `panal ui` answers below /stacks, for files as simple as those of the tests: services with an image and replicas.
import type { Fault, Look, Planned } from '../src/stacks/stack_api';
import type { World } from './world';

interface Wish {
  stack: string;
  text: string;
  values: Record<string, string>;
  prune: boolean;
}

interface Found {
  services: Map<string, { image: string; replicas: number }>;
  fault?: Fault;
}

function read({ text, values }: Wish): Found {
  const services: Found['services'] = new Map();
  let name = '';
  for (const [i, line] of text.split('\n').entries()) {
    const at = { line: i + 1, column: line.search(/\S/) + 1 };
    const [, key = '', given = ''] = /^\s*([\w-]+):\s*(.*)$/.exec(line) ?? [];
    const value = given.replace(/\$\{(\w+)(?::-(.*?))?\}/g, (_, variable: string, other = '') => values[variable] ?? (other as string));
    if (/^ {2}\S/.test(line)) services.set((name = key), { image: '', replicas: 1 });
    const service = services.get(name);
    if (key === 'imagee') return { services, fault: { ...at, message: `services.${name} additional properties 'imagee' not allowed: did you mean "image"?` } };
    if (key === 'env_file') return { services, fault: { ...at, needs_files: true, message: `services.${name}.env_file: the page gets the text alone and reads no other file. Run "panal stack deploy" where the files are` } };
    if (service && key === 'image') service.image = value;
    if (service && key === 'replicas') service.replicas = Number(value);
  }
  return { services };
}

function look(world: World, wish: Wish): Look {
  const { services, fault } = read(wish);
  const variables = [...wish.text.matchAll(/\$\{(\w+)(?::-(.*?))?\}/g)].map(([, name = '', fallback]) => ({
    name, missing: fallback === undefined && !wish.values[name], secret: false, ...(fallback !== undefined && { fallback }),
  }));
  const missing = variables.filter((one) => one.missing).map(({ name }) => name);
  if (fault) return { variables, warnings: [], fault };
  if (missing.length) return { variables, warnings: [], fault: { message: `without a value: ${missing.join(', ')}` } };
  const there = [...world.services.values()].filter((service) => service.stack === wish.stack);
  const network = `${wish.stack}_default`;
  const plan: Planned[] = world.stock.has('networks', network) ? [] : [{ act: 'create', kind: 'network', name: network }];
  for (const [key, { image, replicas }] of services) {
    const name = `${wish.stack}_${key}`;
    const old = there.find((service) => service.name === name);
    const changes = [
      ...(old && old.image !== image ? [{ field: 'image', before: old.image ?? '', after: image }] : []),
      ...(old && old.wanted !== replicas ? [{ field: 'deploy.replicas', before: String(old.wanted), after: String(replicas) }] : []),
    ];
    plan.push(old ? { act: changes.length ? 'update' : 'keep', kind: 'service', name, changes } : { act: 'create', kind: 'service', name, image });
  }
  for (const { name } of there) if (!services.has(name.slice(wish.stack.length + 1))) plan.push({ act: 'remove', kind: 'service', name });
  return { variables, warnings: [], plan };
}

function deploy(world: World, wish: Wish): object[] {
  const { plan = [], fault } = look(world, wish);
  if (fault) return [{ fault }];
  const { services } = read(wish);
  const out: object[] = [];
  for (const { act, kind, name } of plan) {
    const wanted = services.get(name.slice(wish.stack.length + 1));
    const old = [...world.services.values()].find((service) => service.name === name);
    if (act === 'create' && kind === 'network') world.stock.add('networks', name, { driver: 'overlay', scope: 'swarm' });
    if (act === 'create' && wanted) world.create({ name, stack: wish.stack, mode: 'replicated', image: wanted.image, wanted: wanted.replicas });
    if (act === 'update' && wanted && old) {
      if (old.wanted !== wanted.replicas) world.scale(old, wanted.replicas);
      if (old.image !== wanted.image) world.update(old, wanted.image);
    }
    if (act === 'remove' && wish.prune && old) world.remove(old.id);
    if (act !== 'remove' || wish.prune) out.push({ told: `${{ create: 'Creating', remove: 'Removing' }[act as string] ?? 'Updating'} ${kind} ${name}` });
  }
  return [...out, { done: true }];
}

function remove(world: World, stack: string): object[] {
  const out: object[] = [];
  for (const service of [...world.services.values()].filter((one) => one.stack === stack)) {
    world.remove(service.id);
    out.push({ told: `Removing service ${service.name}` });
  }
  world.stock.drop('networks', `networks-${stack}_default`);
  return [...out, { done: true }];
}

export function answerStacks(world: World, path: string, body: unknown, send: (lines: object[]) => void): void {
  const wish = body as Wish;
  if (path === '/stacks/look') send([look(world, wish)]);
  else send(path === '/stacks/deploy' ? deploy(world, wish) : remove(world, wish.stack));
}
