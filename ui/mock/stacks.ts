// A mock of the /stacks routes of `panal ui`. It understands only services with an image and a replica count.
import type { StackError, StackExport, StackPreview, PlanEntry } from '../src/stacks/stack_api';
import type { World } from './world';

interface StackRequest {
  stack: string;
  text: string;
  values: Record<string, string>;
  prune: boolean;
}

interface ParsedFile {
  services: Map<string, { image: string; replicas: number }>;
  fault?: StackError;
}

function parseFile({ text, values }: StackRequest): ParsedFile {
  const services: ParsedFile['services'] = new Map();
  let name = '';
  for (const [i, line] of text.split('\n').entries()) {
    const position = { line: i + 1, column: line.search(/\S/) + 1 };
    const [, key = '', given = ''] = /^\s*([\w-]+):\s*(.*)$/.exec(line) ?? [];
    const value = given.replace(/\$\{(\w+)(?::-(.*?))?\}/g, (_, variable: string, fallback = '') => values[variable] ?? (fallback as string));
    if (/^ {2}\S/.test(line)) services.set((name = key), { image: '', replicas: 1 });
    const service = services.get(name);
    if (key === 'imagee') return { services, fault: { ...position, message: `services.${name} additional properties 'imagee' not allowed: did you mean "image"?` } };
    if (key === 'env_file') return { services, fault: { ...position, needs_files: true, message: `services.${name}.env_file: the page gets the text alone and reads no other file. Run "panal stack deploy" where the files are` } };
    if (service && key === 'image') service.image = value;
    if (service && key === 'replicas') service.replicas = Number(value);
  }
  return { services };
}

function previewStack(world: World, request: StackRequest): StackPreview {
  const { services, fault } = parseFile(request);
  const variables = [...request.text.matchAll(/\$\{(\w+)(?::-(.*?))?\}/g)].map(([, name = '', fallback]) => ({
    name, missing: fallback === undefined && !request.values[name], secret: false, ...(fallback !== undefined && { fallback }),
  }));
  const missing = variables.filter((item) => item.missing).map(({ name }) => name);
  if (fault) return { variables, warnings: [], fault };
  if (missing.length) return { variables, warnings: [], fault: { message: `without a value: ${missing.join(', ')}` } };
  const deployed = [...world.services.values()].filter((service) => service.stack === request.stack);
  const network = `${request.stack}_default`;
  const plan: PlanEntry[] = world.resources.has('networks', network) ? [] : [{ act: 'create', kind: 'network', name: network }];
  for (const [key, { image, replicas }] of services) {
    const name = `${request.stack}_${key}`;
    const old = deployed.find((service) => service.name === name);
    const changes = [
      ...(old && old.image !== image ? [{ field: 'image', before: old.image ?? '', after: image }] : []),
      ...(old && old.wanted !== replicas ? [{ field: 'deploy.replicas', before: String(old.wanted), after: String(replicas) }] : []),
    ];
    plan.push(old ? { act: changes.length ? 'update' : 'keep', kind: 'service', name, changes } : { act: 'create', kind: 'service', name, image });
  }
  for (const { name } of deployed) if (!services.has(name.slice(request.stack.length + 1))) plan.push({ act: 'remove', kind: 'service', name });
  return { variables, warnings: [], plan };
}

/** The mock's files have no modes, so it warns of a service that is not replicated. */
function exportStack(world: World, stack: string): StackExport {
  const services = [...world.services.values()].filter((service) => service.stack === stack);
  const entries = services.map(({ name, image = '', wanted = 1 }) => `  ${name.slice(stack.length + 1)}:\n    image: ${image}\n    deploy:\n      replicas: ${wanted}\n`);
  const plan = services.filter(({ mode }) => mode !== 'replicated').map(({ name, mode }): PlanEntry => (
    { act: 'update', kind: 'service', name, changes: [{ field: 'deploy.mode', before: mode, after: 'replicated' }] }
  ));
  return { text: `services:\n${entries.join('')}`, plan };
}

function deploy(world: World, request: StackRequest): object[] {
  const { plan = [], fault } = previewStack(world, request);
  if (fault) return [{ fault }];
  const { services } = parseFile(request);
  const out: object[] = [];
  for (const { act, kind, name } of plan) {
    const wanted = services.get(name.slice(request.stack.length + 1));
    const old = [...world.services.values()].find((service) => service.name === name);
    if (act === 'create' && kind === 'network') world.resources.add('networks', name, { driver: 'overlay', scope: 'swarm' });
    if (act === 'create' && wanted) world.create({ name, stack: request.stack, mode: 'replicated', image: wanted.image, wanted: wanted.replicas });
    if (act === 'update' && wanted && old) {
      if (old.wanted !== wanted.replicas) world.scale(old, wanted.replicas);
      if (old.image !== wanted.image) world.update(old, wanted.image);
    }
    if (act === 'remove' && request.prune && old) world.remove(old.id);
    if (act !== 'remove' || request.prune) out.push({ told: `${{ create: 'Creating', remove: 'Removing' }[act as string] ?? 'Updating'} ${kind} ${name}` });
  }
  return [...out, { done: true }];
}

function remove(world: World, stack: string): object[] {
  const out: object[] = [];
  for (const service of [...world.services.values()].filter((item) => item.stack === stack)) {
    world.remove(service.id);
    out.push({ told: `Removing service ${service.name}` });
  }
  world.resources.drop('networks', `networks-${stack}_default`);
  return [...out, { done: true }];
}

export function handleStacks(world: World, path: string, body: unknown, send: (lines: object[]) => void): void {
  const request = body as StackRequest;
  if (path === '/stacks/look') send([previewStack(world, request)]);
  else if (path === '/stacks/export') send([exportStack(world, request.stack)]);
  else send(path === '/stacks/deploy' ? deploy(world, request) : remove(world, request.stack));
}
