// The calls of Docker's API behind the page's buttons. A change is made to the spec as it is at that moment, or, where
// somebody has looked at it for a while, as it was read then; when somebody else has changed it in between, the engine
// refuses by its version.
import type { Engine } from '../api/client';
import { changedParts, onto, written } from '../form/draft';
import { mapOf, pairsOfMap } from '../form/pairs';
import { specOfMode } from './mode';
import { type Question, loginFor, portOf } from './action';
import { type Node, type NodeSpec, type Service, type ServiceSpec, isEqual } from './spec';

export const getService = (engine: Engine, id: string): Promise<Service> => engine.get(`/services/${id}`);

interface Registered {
  Descriptor?: { digest?: string };
  Platforms?: { architecture?: string; os?: string }[];
}

/**
 * Writes the image by its digest, as docker's client does it, so that every node runs the same, and which machines it is made
 * for; a registry that does not answer is no obstacle.
 */
async function pinImage(engine: Engine, { TaskTemplate: task }: ServiceSpec, image: string): Promise<void> {
  const known = await engine.get<Registered>(`/distribution/${image.split('/').map(encodeURIComponent).join('/')}/json`).catch(() => null);
  const digest = known?.Descriptor?.digest;
  task.ContainerSpec.Image = digest && !image.includes('@') ? `${image}@${digest}` : image;
  // Nodes of this family call themselves by more exact names.
  const platforms = (known?.Platforms ?? []).map(({ architecture = '', os = '' }) => ({ Architecture: architecture === 'arm' ? '' : architecture, OS: os }));
  if (platforms.length) task.Placement = { ...task.Placement, Platforms: platforms };
}

async function changeService(engine: Engine, id: string, change: (spec: ServiceSpec) => void | Promise<void>, more = '', login = ''): Promise<void> {
  const { Version, Spec } = await getService(engine, id);
  await change(Spec);
  await engine.post(`/services/${id}/update?version=${Version.Index}&registryAuthFrom=spec${more}`, Spec, login);
}

/** Somebody else has changed the same since the form read it. Nothing was sent. `now`: the question as it is by now. */
export class ChangedMeanwhile extends Error {
  constructor(readonly now: Partial<Question>) {
    super('');
  }
}

/** Sends the spec that was read, with what was changed in it. */
async function editService(engine: Engine, { about, draft }: Question): Promise<void> {
  if (!draft?.service) return;
  const now = await getService(engine, about);
  if (!isEqual(now.Spec, draft.service.Spec)) throw new ChangedMeanwhile({ draft: onto(draft, now) });
  await engine.post(`/services/${about}/update?version=${now.Version.Index}&registryAuthFrom=spec`, written(draft, now.Spec));
}

async function changeNode(engine: Engine, id: string, change: (spec: NodeSpec) => Partial<NodeSpec>): Promise<void> {
  const { Version, Spec } = await engine.get<Node>(`/nodes/${id}`);
  await engine.post(`/nodes/${id}/update?version=${Version.Index}`, { ...Spec, ...change(Spec) });
}

/** Labels that others have given or taken meanwhile stay so. */
function newLabels({ labels, labelsBefore }: Question, now: Record<string, string> = {}): Record<string, string> {
  const wanted = labels ? mapOf(labels) : {};
  const before = labelsBefore ? mapOf(labelsBefore) : {};
  const out = { ...now };
  for (const key of Object.keys({ ...before, ...wanted })) {
    if (wanted[key] === before[key]) continue;
    if (now[key] !== before[key] && now[key] !== wanted[key]) throw new ChangedMeanwhile({ labelsBefore: pairsOfMap(now) });
    if (wanted[key] === undefined) delete out[key];
    else out[key] = wanted[key];
  }
  return out;
}

async function createService(engine: Engine, question: Question): Promise<string> {
  const { name = '', image = '', port = '', draft } = question;
  const spec: ServiceSpec = { Name: name, TaskTemplate: { ContainerSpec: { Image: image } }, Mode: specOfMode(question) };
  await pinImage(engine, spec, image);
  const wanted = draft && changedParts(draft).length ? written(draft, spec) : spec;
  const { published, target } = portOf(port) ?? {};
  const first = published ? [{ Protocol: 'tcp', TargetPort: target, PublishedPort: published, PublishMode: 'ingress' }] : [];
  const ports = [...first, ...(wanted.EndpointSpec?.Ports ?? [])];
  const whole = ports.length ? { ...wanted, EndpointSpec: { ...wanted.EndpointSpec, Ports: ports } } : wanted;
  const { ID } = await engine.post<{ ID: string }>('/services/create', whole, loginFor(question));
  return ID;
}

async function forEach(containers: readonly string[], call: (id: string) => Promise<unknown>): Promise<void> {
  await Promise.all(containers.map(call));
}

/** `containers`: those that the question is about. Resolves with the id of a service that was created. */
export async function carryOut(engine: Engine, question: Question, containers: readonly string[]): Promise<string | void> {
  const { kind, about, replicas = 0, image = '' } = question;
  switch (kind) {
    case 'create':
      return createService(engine, question);
    case 'scale':
      return changeService(engine, about, ({ Mode }) => {
        if (Mode.ReplicatedJob) Mode.ReplicatedJob.TotalCompletions = replicas;
        else Mode.Replicated = { Replicas: replicas };
      });
    case 'update':
      return changeService(engine, about, (spec) => pinImage(engine, spec, image), '', loginFor(question));
    case 'edit':
      return editService(engine, question);
    case 'rollback':
      return changeService(engine, about, () => undefined, '&rollback=previous');
    case 'restart':
      return changeService(engine, about, ({ TaskTemplate }) => { TaskTemplate.ForceUpdate = (TaskTemplate.ForceUpdate ?? 0) + 1; });
    case 'remove':
      return engine.del(`/services/${about}`);
    case 'start': case 'stop':
      return forEach(containers, (id) => engine.post(`/containers/${id}/${kind}`));
    case 'again':
      return forEach(containers, (id) => engine.post(`/containers/${id}/restart`));
    case 'discard':
      return forEach(containers, (id) => engine.del(`/containers/${id}?force=1`));
    case 'drain': case 'pause':
      return changeNode(engine, about, () => ({ Availability: kind }));
    case 'activate':
      return changeNode(engine, about, () => ({ Availability: 'active' }));
    case 'promote': case 'demote':
      return changeNode(engine, about, () => ({ Role: kind === 'promote' ? 'manager' : 'worker' }));
    case 'labels':
      return changeNode(engine, about, (spec) => ({ Labels: newLabels(question, spec.Labels) }));
    case 'forget':
      return engine.del(`/nodes/${about}?force=1`);
  }
}
