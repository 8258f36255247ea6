import type { MountSpec } from '../actions/spec';
import { formatBytes } from './units';
import { type FieldError, type Flag, type Section, quoteCsvField, findDuplicates } from './section';

export interface MountDraft {
  type: string;
  /** A volume name or a host path. */
  source: string;
  target: string;
  isReadOnly: boolean;
  original?: MountSpec;
}

export const newMount: MountDraft = { type: 'volume', source: '', target: '', isReadOnly: false };

const draftOf = (original: MountSpec): MountDraft => ({ type: original.Type ?? 'volume', source: original.Source ?? '', target: original.Target ?? '', isReadOnly: original.ReadOnly ?? false, original });
const isFilledIn = (mount: MountDraft): boolean => mount.source !== '' || mount.target !== '';

function specOf({ type, source, target, isReadOnly, original }: MountDraft): MountSpec {
  const { Source: _, ReadOnly: __, ...rest } = original?.Type === type ? original : {}; // Options are dropped when the type changes.
  return { ...rest, Type: type, ...(source && type !== 'tmpfs' && { Source: source }), Target: target, ...(isReadOnly && { ReadOnly: true }) };
}

/** Formats a mount for `--mount`, including the options that the form does not show. */
function flagValue(mount: MountSpec): string {
  const { BindOptions: bind, VolumeOptions: volume, TmpfsOptions: tmpfs } = mount;
  const pairs = (name: string, values: Record<string, string> = {}) => Object.entries(values).map(([key, value]): [string, string] => [name, `${key}=${value}`]);
  const recursion = [bind?.NonRecursive && 'disabled', bind?.ReadOnlyNonRecursive && 'writable', bind?.ReadOnlyForceRecursive && 'readonly'].find(Boolean);
  const options: [name: string, value: string | undefined | false][] = [
    ['type', mount.Type], ['source', mount.Source], ['target', mount.Target], ['readonly', mount.ReadOnly && 'true'],
    ['consistency', mount.Consistency], ['bind-propagation', bind?.Propagation], ['bind-recursive', recursion],
    ['volume-nocopy', volume?.NoCopy && 'true'], ['volume-subpath', volume?.Subpath], ['volume-driver', volume?.DriverConfig?.Name],
    ...pairs('volume-opt', volume?.DriverConfig?.Options), ...pairs('volume-label', volume?.Labels),
    ['tmpfs-size', formatBytes(tmpfs?.SizeBytes)], ['tmpfs-mode', tmpfs?.Mode?.toString(8)], ['image-subpath', mount.ImageOptions?.Subpath],
  ];
  return options.flatMap(([name, value]) => (value ? [quoteCsvField(name === 'readonly' ? name : `${name}=${value}`)] : [])).join(',');
}

function validateMount(mount: MountDraft, index: number): FieldError[] {
  if (!isFilledIn(mount)) return [];
  const out: FieldError[] = [];
  const { type, source, target } = mount;
  if (type === 'bind' && !source.startsWith('/')) out.push({ field: `mounts.${index}.source`, code: 'bindSource' });
  if (type === 'volume' && source && !/^[a-z\d][\w.-]+$/i.test(source)) out.push({ field: `mounts.${index}.source`, code: 'volumeName' });
  if (!/^\/./.test(target)) out.push({ field: `mounts.${index}.target`, code: 'path' });
  return out;
}

export const mounts: Section<readonly MountDraft[]> = {
  read: (spec) => (spec.TaskTemplate.ContainerSpec.Mounts ?? []).map(draftOf),
  write(spec, value) {
    spec.TaskTemplate.ContainerSpec.Mounts = value.filter(isFilledIn).map(specOf);
  },
  validate: (value) => [
    ...value.flatMap(validateMount),
    ...findDuplicates(value, (mount) => mount.target, (index) => ({ field: `mounts.${index}.target`, code: 'pathTwice' })),
  ],
  flags(value, before, { isNew }): Flag[] {
    const after = value.filter(isFilledIn);
    const existing = new Set(before.map((mount) => flagValue(specOf(mount))));
    const targets = new Set(after.map((mount) => mount.target));
    return [
      ...before.filter((mount) => !targets.has(mount.target)).map((mount): Flag => ['mount-rm', mount.target]),
      ...after.map((mount) => flagValue(specOf(mount))).filter((text) => !existing.has(text)).map((text): Flag => [isNew ? 'mount' : 'mount-add', text]),
    ];
  },
};
