// A mock of the routes for projects. It understands only stacks whose services have an image and a replica count.
import type { Edit, EditResult, PlanEntry, ProjectSummary, Source } from '../src/projects/project_api';
import type { Verdict } from '../src/state/verdict';
import { verdictsOf } from './status';
import type { World } from './world';

interface ParsedFile {
  services: Map<string, { image: string; replicas: number }>;
  fault?: EditResult;
}

function parseFile({ Files = [], Variables = {} }: Edit): ParsedFile {
  const services: ParsedFile['services'] = new Map();
  const text = Files[0]?.Text ?? '';
  const missing = [...text.matchAll(/\$\{(\w+)\}/g)].map(([, name = '']) => name).filter((name) => !Variables[name]);
  if (missing.length) return { services, fault: { Error: `without a value: ${missing.join(', ')}`, MissingVariables: missing } };
  let name = '';
  for (const [i, line] of text.split('\n').entries()) {
    const fault = (message: string) => ({ services, fault: { Error: message, File: 'compose.yaml', Line: i + 1, Column: line.search(/\S/) + 1 } });
    const [, key = '', given = ''] = /^\s*([\w-]+):\s*(.*)$/.exec(line) ?? [];
    const value = given.replace(/\$\{(\w+)(?::-(.*?))?\}/g, (_, variable: string, fallback = '') => Variables[variable] ?? (fallback as string));
    if (/^ {2}\S/.test(line)) services.set((name = key), { image: '', replicas: 1 });
    const service = services.get(name);
    if (key === 'imagee') return fault(`services.${name} additional properties 'imagee' not allowed: did you mean "image"?`);
    if (key === 'env_file' && !Files.some(({ Name }) => Name === value)) return fault(`env file ${value} not found`);
    if (service && key === 'image') service.image = value;
    if (service && key === 'replicas') service.replicas = Number(value);
  }
  return { services };
}

const servicesOf = (world: World, stack: string) => [...world.services.values()].filter((service) => service.stack === stack);

function preview(world: World, stack: string, edit: Edit): EditResult {
  const { services, fault } = parseFile(edit);
  if (fault) return fault;
  const deployed = servicesOf(world, stack);
  const network = `${stack}_default`;
  const plan: PlanEntry[] = world.resources.has('networks', network) ? [] : [{ act: 'create', kind: 'network', name: network }];
  for (const [key, { image, replicas }] of services) {
    const name = `${stack}_${key}`;
    const old = deployed.find((service) => service.name === name);
    const changes = [
      ...(old && old.image !== image ? [{ field: 'image', before: old.image ?? '', after: image }] : []),
      ...(old && old.wanted !== replicas ? [{ field: 'deploy.replicas', before: String(old.wanted), after: String(replicas) }] : []),
    ];
    plan.push(old ? { act: changes.length ? 'update' : 'keep', kind: 'service', name, changes } : { act: 'create', kind: 'service', name, image });
  }
  for (const { name } of deployed) if (!services.has(name.slice(stack.length + 1))) plan.push({ act: 'remove', kind: 'service', name });
  return { Plan: plan };
}

/** The mock's files have no modes, so it warns of a service that is not replicated. */
function source(world: World, stack: string): Source {
  const services = servicesOf(world, stack);
  const entries = services.map(({ name, image = '', wanted = 1 }) => `  ${name.slice(stack.length + 1)}:\n    image: ${image}\n    deploy:\n      replicas: ${wanted}\n`);
  const plan = services.filter(({ mode }) => mode !== 'replicated').map(({ name, mode }): PlanEntry => (
    { act: 'update', kind: 'service', name, changes: [{ field: 'deploy.mode', before: mode, after: 'replicated' }] }
  ));
  return { Files: [{ Name: 'compose.yaml', Text: `services:\n${entries.join('')}` }], Exported: true, Plan: plan };
}

function deploy(world: World, stack: string, edit: Edit): EditResult {
  const previewed = preview(world, stack, edit);
  if (previewed.Error) return previewed;
  const { services } = parseFile(edit);
  for (const { act, kind, name } of previewed.Plan ?? []) {
    const wanted = services.get(name.slice(stack.length + 1));
    const old = [...world.services.values()].find((service) => service.name === name);
    if (act === 'create' && kind === 'network') world.resources.add('networks', name, { driver: 'overlay', scope: 'swarm' });
    if (act === 'create' && wanted) world.create({ name, stack, mode: 'replicated', image: wanted.image, wanted: wanted.replicas });
    if (act === 'update' && wanted && old) {
      if (old.wanted !== wanted.replicas) world.scale(old, wanted.replicas);
      if (old.image !== wanted.image) world.update(old, wanted.image);
    }
    if (act === 'remove' && old) world.remove(old.id);
  }
  return { Deployment: 'deployment1' };
}

function remove(world: World, stack: string): object {
  for (const { id } of servicesOf(world, stack)) world.remove(id);
  world.resources.drop('networks', `networks-${stack}_default`);
  return {};
}

function data(world: World): object {
  const down = [...world.nodes.values()].filter(({ state }) => state !== 'ready');
  return { Data: world.dataSets, Warnings: down.map(({ name }) => `node ${name} has not listed its data: it is not ready`) };
}

type Request = Edit & { NodeID?: string; ID?: string };

function removeData(world: World, stack: string, { NodeID, ID }: Request): object {
  const found = world.dataSets.find((set) => set.Project === stack && set.NodeID === NodeID && set.ID === ID);
  world.dataSets = world.dataSets.filter((set) => set !== found);
  return found ? {} : { Error: 'no such data' };
}

export function runOperation(world: World, stack: string, action: string, edit: Request): object {
  const operations: Record<string, (world: World, stack: string, edit: Request) => object> = { preview, deploy, source, remove, data, 'remove-data': removeData };
  return operations[action]?.(world, stack, edit) ?? { Error: `the mock has no action ${action}` };
}

export function summaryOf(world: World, only: string | null): { Projects: ProjectSummary[] } {
  const groups = new Map<string, Verdict[]>();
  for (const verdict of verdictsOf(world)) if (verdict.Group && (only ?? verdict.Group) === verdict.Group) groups.set(verdict.Group, [...groups.get(verdict.Group) ?? [], verdict]);
  const Projects = [...groups].sort(([a], [b]) => (a < b ? -1 : 1)).map(([Name, Workloads]): ProjectSummary => {
    const worst = Workloads.find(({ State }) => State !== 'working') ?? Workloads[0];
    const sum = (field: 'Working' | 'Desired') => Workloads.reduce((all, verdict) => all + verdict[field], 0);
    return {
      Name, State: worst?.State ?? 'unknown', Message: worst?.Message ?? '', Working: sum('Working'), Desired: sum('Desired'), Workloads,
      Sites: world.resources.ingress.Routes.filter(({ Service }) => Workloads.some((verdict) => verdict.Name === Service)).map(({ Host }) => ({ Route: Host, State: 'working' })),
      ...(worst?.Type === 'container'
        ? { Kind: 'compose', NodeID: worst.NodeID ?? '', Node: worst.Node ?? '' }
        : { Kind: 'stack', Deployment: { ID: 'deployment1', Result: 'succeeded', Started: new Date((world.now() - 9000 * Name.length) * 1000).toISOString() } }),
    };
  });
  return { Projects };
}
