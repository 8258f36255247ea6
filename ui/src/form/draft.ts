// The user's unsaved edits to a service. A draft keeps the spec that was loaded, and saving overwrites only the
// sections that the user changed.
import { type Service, type ServiceSpec, isEqual } from '../actions/spec';
import { command } from './arguments';
import { fileSection } from './files';
import { mounts } from './mounts';
import { networks } from './networks';
import { environment, labels } from './pairs';
import type { FlagContext, FieldError, Flag, Section } from './section';
import { ports } from './ports';
import { placement, resources, restart, updates } from './task_settings';

/** In the order in which the form shows them. */
const sections = {
  command, ports, environment, mounts, networks, secrets: fileSection('secret', 'secrets'), configs: fileSection('config', 'configs'),
  resources, placement, updates, restart, labels,
};
export type SectionName = keyof typeof sections;
export type Values = { readonly [Name in SectionName]: ReturnType<(typeof sections)[Name]['read']> };
export const sectionNames = Object.keys(sections) as SectionName[];
const section = (name: SectionName): Section<unknown> => sections[name] as Section<unknown>;

export interface Draft {
  /** A job has no update settings, because any change reruns it. */
  isJob?: boolean;
  /** The service as it was loaded. It is unset for a new service. */
  service?: Service;
  values: Values;
  /** The sections that another user changed while the form was open. '' means settings that the form does not show. */
  concurrentChanges?: readonly (SectionName | '')[];
}

const newSpec: ServiceSpec = { Name: '', Mode: {}, TaskTemplate: { ContainerSpec: { Image: '' } } };

const read = (spec: ServiceSpec): Values => Object.fromEntries(sectionNames.map((name) => [name, section(name).read(spec)])) as Values;

export function draftOf(service?: Service): Draft {
  const { ReplicatedJob, GlobalJob } = service?.Spec.Mode ?? {};
  return { ...(service && { service }), isJob: Boolean(ReplicatedJob ?? GlobalJob), values: read(service?.Spec ?? newSpec) };
}

/** Returns the sections that apply to this service. */
export const sectionsOf = ({ isJob }: Draft): SectionName[] => sectionNames.filter((name) => name !== 'updates' || !isJob);

export function changedSections(draft: Draft): SectionName[] {
  const { service, values } = draft;
  const before = read(service?.Spec ?? newSpec);
  return sectionsOf(draft).filter((name) => !isEqual(values[name], before[name]));
}

/** Returns a copy of `spec` with the changed sections applied, or with the sections in `only`. */
export function applyDraft(draft: Draft, spec: ServiceSpec, only = changedSections(draft)): ServiceSpec {
  const out = structuredClone(spec);
  for (const name of only) section(name).write(out, draft.values[name]);
  return out;
}

export const validateDraft = (draft: Draft): FieldError[] => changedSections(draft).flatMap((name) => section(name).validate(draft.values[name]));

/** Returns the equivalent flags. Those in `later` need a second command. */
export function flagsOf(draft: Draft, context: FlagContext): { now: Flag[]; later: Flag[] } {
  const before = read(draft.service?.Spec ?? newSpec);
  const names = changedSections(draft);
  return {
    now: names.flatMap((name) => section(name).flags(draft.values[name], before[name], context)),
    later: names.flatMap((name) => section(name).later?.(draft.values[name], before[name]) ?? []),
  };
}

/** Moves the draft onto a newer version of the service. If both changed a section, the draft's value wins. */
export function rebaseDraft(draft: Draft, service: Service): Draft {
  if (!draft.service || isEqual(draft.service.Spec, service.Spec)) return { ...draft, service };
  const before = read(draft.service.Spec);
  const current = read(service.Spec);
  const mine = changedSections(draft);
  const theirs = sectionNames.filter((name) => !isEqual(before[name], current[name]));
  const values = Object.fromEntries(sectionNames.map((name) => [name, mine.includes(name) ? draft.values[name] : current[name]])) as Values;
  const hasOtherChanges = !isEqual(applyDraft({ values: current }, draft.service.Spec, sectionNames), applyDraft({ values: current }, service.Spec, sectionNames));
  return { ...draft, service, values, concurrentChanges: [...new Set([...(draft.concurrentChanges ?? []), ...theirs, ...(hasOtherChanges ? ['' as const] : [])])] };
}
