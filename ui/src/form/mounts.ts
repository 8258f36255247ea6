import type { MountSpec } from '../actions/spec';
import { bytesText } from './units';
import { type Fault, type Flag, type Part, field, twice } from './section';

export interface MountDraft {
  type: string;
  /** A volume's name, or a folder of the node. */
  source: string;
  target: string;
  isReadOnly: boolean;
  was?: MountSpec;
}

export const newMount: MountDraft = { type: 'volume', source: '', target: '', isReadOnly: false };

const draftOf = (was: MountSpec): MountDraft => ({ type: was.Type ?? 'volume', source: was.Source ?? '', target: was.Target ?? '', isReadOnly: was.ReadOnly ?? false, was });
const isWritten = (mount: MountDraft): boolean => mount.source !== '' || mount.target !== '';

function specOf({ type, source, target, isReadOnly, was }: MountDraft): MountSpec {
  const { Source: _, ReadOnly: __, ...rest } = was?.Type === type ? was : {}; // options belong to their type
  return { ...rest, Type: type, ...(source && type !== 'tmpfs' && { Source: source }), Target: target, ...(isReadOnly && { ReadOnly: true }) };
}

/** As `--mount` takes it, with the options that the form does not show. */
function textOf(mount: MountSpec): string {
  const { BindOptions: bind, VolumeOptions: volume, TmpfsOptions: tmpfs } = mount;
  const pairs = (name: string, of: Record<string, string> = {}) => Object.entries(of).map(([key, value]): [string, string] => [name, `${key}=${value}`]);
  const recursion = [bind?.NonRecursive && 'disabled', bind?.ReadOnlyNonRecursive && 'writable', bind?.ReadOnlyForceRecursive && 'readonly'].find(Boolean);
  const words: [name: string, value: string | undefined | false][] = [
    ['type', mount.Type], ['source', mount.Source], ['target', mount.Target], ['readonly', mount.ReadOnly && 'true'],
    ['consistency', mount.Consistency], ['bind-propagation', bind?.Propagation], ['bind-recursive', recursion],
    ['volume-nocopy', volume?.NoCopy && 'true'], ['volume-subpath', volume?.Subpath], ['volume-driver', volume?.DriverConfig?.Name],
    ...pairs('volume-opt', volume?.DriverConfig?.Options), ...pairs('volume-label', volume?.Labels),
    ['tmpfs-size', bytesText(tmpfs?.SizeBytes)], ['tmpfs-mode', tmpfs?.Mode?.toString(8)], ['image-subpath', mount.ImageOptions?.Subpath],
  ];
  return words.flatMap(([name, value]) => (value ? [field(name === 'readonly' ? name : `${name}=${value}`)] : [])).join(',');
}

function faultsOf(mount: MountDraft, at: number): Fault[] {
  if (!isWritten(mount)) return [];
  const out: Fault[] = [];
  const { type, source, target } = mount;
  if (type === 'bind' && !source.startsWith('/')) out.push({ field: `mounts.${at}.source`, why: 'bindSource' });
  if (type === 'volume' && source && !/^[a-z\d][\w.-]+$/i.test(source)) out.push({ field: `mounts.${at}.source`, why: 'volumeName' });
  if (!/^\/./.test(target)) out.push({ field: `mounts.${at}.target`, why: 'path' });
  return out;
}

export const mounts: Part<readonly MountDraft[]> = {
  read: (spec) => (spec.TaskTemplate.ContainerSpec.Mounts ?? []).map(draftOf),
  write(spec, value) {
    spec.TaskTemplate.ContainerSpec.Mounts = value.filter(isWritten).map(specOf);
  },
  faults: (value) => [
    ...value.flatMap(faultsOf),
    ...twice(value, (mount) => mount.target, (at) => ({ field: `mounts.${at}.target`, why: 'pathTwice' })),
  ],
  flags(value, before, { isNew }): Flag[] {
    const after = value.filter(isWritten);
    const known = new Set(before.map((mount) => textOf(specOf(mount))));
    const targets = new Set(after.map((mount) => mount.target));
    return [
      ...before.filter((mount) => !targets.has(mount.target)).map((mount): Flag => ['mount-rm', mount.target]),
      ...after.map((mount) => textOf(specOf(mount))).filter((text) => !known.has(text)).map((text): Flag => [isNew ? 'mount' : 'mount-add', text]),
    ];
  },
};
