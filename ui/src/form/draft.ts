// What somebody has changed of a service, or written for a new one. The spec that was read stays beside it: what goes back
// to the engine is that one, with the groups written over that somebody has changed.
import { type Service, type ServiceSpec, isEqual } from '../actions/spec';
import { command } from './arguments';
import { filesOf } from './files';
import { mounts } from './mounts';
import { networks } from './networks';
import { environment, labels } from './pairs';
import type { Asked, Fault, Flag, Part } from './section';
import { ports } from './ports';
import { placement, resources, restart, updates } from './task_settings';

/** In the order in which the form has them. */
const parts = {
  command, ports, environment, mounts, networks, secrets: filesOf('secret', 'secrets'), configs: filesOf('config', 'configs'),
  resources, placement, updates, restart, labels,
};
export type PartName = keyof typeof parts;
export type Values = { readonly [Name in PartName]: ReturnType<(typeof parts)[Name]['read']> };
export const partNames = Object.keys(parts) as PartName[];
const part = (name: PartName): Part<unknown> => parts[name] as Part<unknown>;

export interface Draft {
  /** It has no updates: each change runs it anew. */
  isJob?: boolean;
  /** As it was read; a new service has none. */
  service?: Service;
  values: Values;
  /** Groups that somebody else has changed since the form was opened; '' stands for what the form does not show. */
  meanwhile?: readonly (PartName | '')[];
}

const newSpec: ServiceSpec = { Name: '', Mode: {}, TaskTemplate: { ContainerSpec: { Image: '' } } };

const read = (spec: ServiceSpec): Values => Object.fromEntries(partNames.map((name) => [name, part(name).read(spec)])) as Values;

export function draftOf(service?: Service): Draft {
  const { ReplicatedJob, GlobalJob } = service?.Spec.Mode ?? {};
  return { ...(service && { service }), isJob: Boolean(ReplicatedJob ?? GlobalJob), values: read(service?.Spec ?? newSpec) };
}

/** The groups that this service has. */
export const partsOf = ({ isJob }: Draft): PartName[] => partNames.filter((name) => name !== 'updates' || !isJob);

export function changedParts(draft: Draft): PartName[] {
  const { service, values } = draft;
  const before = read(service?.Spec ?? newSpec);
  return partsOf(draft).filter((name) => !isEqual(values[name], before[name]));
}

/** `spec` with what was changed; `only`: with these groups alone. */
export function written(draft: Draft, spec: ServiceSpec, only = changedParts(draft)): ServiceSpec {
  const out = structuredClone(spec);
  for (const name of only) part(name).write(out, draft.values[name]);
  return out;
}

export const faultsOf = (draft: Draft): Fault[] => changedParts(draft).flatMap((name) => part(name).faults(draft.values[name]));

/** `later`: what takes a second command. */
export function flagsOf(draft: Draft, asked: Asked): { now: Flag[]; later: Flag[] } {
  const before = read(draft.service?.Spec ?? newSpec);
  const names = changedParts(draft);
  return {
    now: names.flatMap((name) => part(name).flags(draft.values[name], before[name], asked)),
    later: names.flatMap((name) => part(name).later?.(draft.values[name], before[name]) ?? []),
  };
}

/** The same changes on what the service is by now. A group that both have changed keeps what stands in the form. */
export function onto(draft: Draft, service: Service): Draft {
  if (!draft.service || isEqual(draft.service.Spec, service.Spec)) return { ...draft, service };
  const before = read(draft.service.Spec);
  const now = read(service.Spec);
  const mine = changedParts(draft);
  const theirs = partNames.filter((name) => !isEqual(before[name], now[name]));
  const values = Object.fromEntries(partNames.map((name) => [name, mine.includes(name) ? draft.values[name] : now[name]])) as Values;
  const isMore = !isEqual(written({ values: now }, draft.service.Spec, partNames), written({ values: now }, service.Spec, partNames));
  return { ...draft, service, values, meanwhile: [...new Set([...(draft.meanwhile ?? []), ...theirs, ...(isMore ? ['' as const] : [])])] };
}
