// Secrets and configs: files in the container, chosen from those that the cluster keeps.
import type { ConfigSpec, FileSpec, SecretSpec, ServiceSpec } from '../actions/spec';
import { type Flag, type Part, field, twice } from './section';

export interface FileDraft {
  id: string;
  name: string;
  /** Empty: called as the secret or config. */
  target: string;
  was?: FileSpec;
}

export const newFile: FileDraft = { id: '', name: '', target: '' };

type Kind = 'secret' | 'config';
const usualFile = { UID: '0', GID: '0', Mode: 0o444 };

function readFiles(spec: ServiceSpec, kind: Kind): FileDraft[] {
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  const all = kind === 'secret'
    ? Secrets.map((one) => [one.SecretID, one.SecretName, one.File] as const)
    : Configs.map((one) => [one.ConfigID, one.ConfigName, one.File] as const);
  return all.map(([id = '', name = '', file]) => ({ id, name, target: !file?.Name || file.Name === name ? '' : file.Name, ...(file && { was: file }) }));
}

function writeFiles(spec: ServiceSpec, value: readonly FileDraft[], kind: Kind): void {
  const container = spec.TaskTemplate.ContainerSpec;
  const fileOf = ({ name, target, was }: FileDraft): FileSpec => ({ ...usualFile, ...was, Name: target || name });
  const all = value.filter((one) => one.id);
  if (kind === 'secret') container.Secrets = all.map((one): SecretSpec => ({ File: fileOf(one), SecretID: one.id, SecretName: one.name }));
  else container.Configs = all.map((one): ConfigSpec => ({ File: fileOf(one), ConfigID: one.id, ConfigName: one.name }));
}

function textOf({ name, target, was }: FileDraft): string {
  const { UID, GID, Mode } = { ...usualFile, ...was };
  const more = [
    ...(target ? [`target=${target}`] : []), ...(UID === '0' ? [] : [`uid=${UID}`]), ...(GID === '0' ? [] : [`gid=${GID}`]),
    ...(Mode === usualFile.Mode ? [] : [`mode=0${Mode.toString(8)}`]),
  ];
  return more.length ? [`source=${name}`, ...more].map(field).join(',') : name;
}

/** `list`: the group's name, which its fields' ids begin with. */
export const filesOf = (kind: Kind, list: string): Part<readonly FileDraft[]> => ({
  read: (spec) => readFiles(spec, kind),
  write: (spec, value) => writeFiles(spec, value, kind),
  faults: (value) => [
    ...value.flatMap(({ id, target }, at) => (target && !id ? [{ field: `${list}.${at}.id`, why: 'choose' as const }] : [])),
    ...twice(value, ({ name, target }) => target || name, (at) => ({ field: `${list}.${at}.target`, why: 'fileTwice' })),
  ],
  flags(value, before, { isNew }): Flag[] {
    const after = value.filter((one) => one.id);
    const textsOf = (all: readonly FileDraft[], name: string) => all.filter((one) => one.name === name).map(textOf);
    // `--secret-rm` takes every file with this secret, so those that stay are added again.
    const names = [...new Set([...before, ...after].map((one) => one.name))].filter((name) => textsOf(before, name).join() !== textsOf(after, name).join());
    return [
      ...names.filter((name) => textsOf(before, name).length).map((name): Flag => [`${kind}-rm`, name]),
      ...names.flatMap((name) => textsOf(after, name)).map((text): Flag => [isNew ? kind : `${kind}-add`, text]),
    ];
  },
});
