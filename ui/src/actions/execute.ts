// The Docker API calls behind each action. Every update reads the current spec and sends its version, so the daemon
// rejects a concurrent change. The settings form also checks that the spec is still the one that it displayed.
import type { ApiClient } from '../api/client';
import { changedSections, rebaseDraft, applyDraft } from '../form/draft';
import { mapOf, pairsOfMap } from '../form/pairs';
import { specOfMode } from './mode';
import { type Action, loginFor, parsePort } from './action';
import { type Node, type NodeSpec, type Service, type ServiceSpec, isEqual } from './spec';

export const getService = (engine: ApiClient, id: string): Promise<Service> => engine.get(`/services/${id}`);

interface DistributionInfo {
  Descriptor?: { digest?: string };
  Platforms?: { architecture?: string; os?: string }[];
}

/**
 * Pins the image to its digest and records its platforms, as the docker CLI does, so that every node runs the same
 * image. Returns false if the lookup fails. The daemon then chooses the image, and explains that in a warning.
 */
async function pinImage(engine: ApiClient, { TaskTemplate: task }: ServiceSpec, image: string): Promise<boolean> {
  const distribution = await engine.get<DistributionInfo>(`/distribution/${image.split('/').map(encodeURIComponent).join('/')}/json`).catch(() => null);
  const digest = distribution?.Descriptor?.digest;
  task.ContainerSpec.Image = digest && !image.includes('@') ? `${image}@${digest}` : image;
  // 32-bit ARM nodes report more specific names, such as armv7l.
  const platforms = (distribution?.Platforms ?? []).map(({ architecture = '', os = '' }) => ({ Architecture: architecture === 'arm' ? '' : architecture, OS: os }));
  if (platforms.length) task.Placement = { ...task.Placement, Platforms: platforms };
  return digest !== undefined;
}

interface WriteResponse {
  ID?: string;
  Warnings?: string[] | null;
}

export interface Outcome {
  /** The ID of a new service. */
  created?: string | undefined;
  /** What the user must read although the action has succeeded. */
  warnings?: readonly string[];
}

async function changeService(engine: ApiClient, id: string, change: (spec: ServiceSpec) => void, extraQuery = ''): Promise<void> {
  const { Version, Spec } = await getService(engine, id);
  change(Spec);
  await engine.post(`/services/${id}/update?version=${Version.Index}&registryAuthFrom=spec${extraQuery}`, Spec);
}

async function changeImage(engine: ApiClient, action: Action): Promise<Outcome> {
  const { Version, Spec } = await getService(engine, action.target);
  const isResolved = await pinImage(engine, Spec, action.image ?? '');
  const response = await engine.post<WriteResponse | undefined>(`/services/${action.target}/update?version=${Version.Index}&registryAuthFrom=spec`, Spec, loginFor(action));
  return { warnings: isResolved ? [] : response?.Warnings ?? [] };
}

/** Another user changed the object after the form loaded it, so nothing was sent. `current` updates the action. */
export class ConflictError extends Error {
  constructor(readonly current: Partial<Action>) {
    super('');
  }
}

/** Applies the draft to the spec that the form loaded, and sends the result. */
async function editService(engine: ApiClient, { target, draft }: Action): Promise<void> {
  if (!draft?.service) return;
  const current = await getService(engine, target);
  if (!isEqual(current.Spec, draft.service.Spec)) throw new ConflictError({ draft: rebaseDraft(draft, current) });
  await engine.post(`/services/${target}/update?version=${current.Version.Index}&registryAuthFrom=spec`, applyDraft(draft, current.Spec));
}

async function changeNode(engine: ApiClient, id: string, change: (spec: NodeSpec) => Partial<NodeSpec>): Promise<void> {
  const { Version, Spec } = await engine.get<Node>(`/nodes/${id}`);
  await engine.post(`/nodes/${id}/update?version=${Version.Index}`, { ...Spec, ...change(Spec) });
}

/** Merges the user's label changes into the current labels, preserving concurrent changes to other keys. */
function newLabels({ labels, labelsBefore }: Action, current: Record<string, string> = {}): Record<string, string> {
  const wanted = labels ? mapOf(labels) : {};
  const before = labelsBefore ? mapOf(labelsBefore) : {};
  const out = { ...current };
  for (const key of Object.keys({ ...before, ...wanted })) {
    if (wanted[key] === before[key]) continue;
    if (current[key] !== before[key] && current[key] !== wanted[key]) throw new ConflictError({ labelsBefore: pairsOfMap(current) });
    if (wanted[key] === undefined) delete out[key];
    else out[key] = wanted[key];
  }
  return out;
}

async function createService(engine: ApiClient, action: Action): Promise<Outcome> {
  const { name = '', image = '', port = '', draft } = action;
  const spec: ServiceSpec = { Name: name, TaskTemplate: { ContainerSpec: { Image: image } }, Mode: specOfMode(action) };
  const isResolved = await pinImage(engine, spec, image);
  const wanted = draft && changedSections(draft).length ? applyDraft(draft, spec) : spec;
  const { published, target } = parsePort(port) ?? {};
  const first = published ? [{ Protocol: 'tcp', TargetPort: target, PublishedPort: published, PublishMode: 'ingress' }] : [];
  const ports = [...first, ...(wanted.EndpointSpec?.Ports ?? [])];
  const complete = ports.length ? { ...wanted, EndpointSpec: { ...wanted.EndpointSpec, Ports: ports } } : wanted;
  const { ID, Warnings } = await engine.post<WriteResponse>('/services/create', complete, loginFor(action));
  return { created: ID, warnings: isResolved ? [] : Warnings ?? [] };
}

async function forEach(containers: readonly string[], call: (path: string) => Promise<unknown>): Promise<void> {
  await Promise.all(containers.map(call));
}

/** `containers` are the API paths of the targets of a container action. */
export async function executeAction(engine: ApiClient, action: Action, containers: readonly string[]): Promise<Outcome | void> {
  const { kind, target, replicas = 0 } = action;
  switch (kind) {
    case 'create':
      return createService(engine, action);
    case 'scale':
      return changeService(engine, target, ({ Mode }) => {
        if (Mode.ReplicatedJob) Mode.ReplicatedJob.TotalCompletions = replicas;
        else Mode.Replicated = { Replicas: replicas };
      });
    case 'update':
      return changeImage(engine, action);
    case 'edit':
      return editService(engine, action);
    case 'rollback':
      return changeService(engine, target, () => undefined, '&rollback=previous');
    case 'restart':
      return changeService(engine, target, ({ TaskTemplate }) => { TaskTemplate.ForceUpdate = (TaskTemplate.ForceUpdate ?? 0) + 1; });
    case 'remove':
      return engine.del(`/services/${target}`);
    case 'start': case 'stop':
      return forEach(containers, (path) => engine.post(`${path}/${kind}`));
    case 'again':
      return forEach(containers, (path) => engine.post(`${path}/restart`));
    case 'discard':
      return forEach(containers, (path) => engine.del(`${path}?force=1`));
    case 'drain': case 'pause':
      return changeNode(engine, target, () => ({ Availability: kind }));
    case 'activate':
      return changeNode(engine, target, () => ({ Availability: 'active' }));
    case 'promote': case 'demote':
      return changeNode(engine, target, () => ({ Role: kind === 'promote' ? 'manager' : 'worker' }));
    case 'labels':
      return changeNode(engine, target, (spec) => ({ Labels: newLabels(action, spec.Labels) }));
    case 'forget':
      return engine.del(`/nodes/${target}?force=1`);
  }
}
