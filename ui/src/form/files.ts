// The secrets and configs sections of the form.
import type { ConfigSpec, FileSpec, SecretSpec, ServiceSpec } from '../actions/spec';
import { type Flag, type Section, quoteCsvField, findDuplicates } from './section';

export interface FileDraft {
  id: string;
  name: string;
  /** If empty, the file has the name of the secret or config. */
  target: string;
  original?: FileSpec;
}

export const newFile: FileDraft = { id: '', name: '', target: '' };

type Kind = 'secret' | 'config';
const defaultFile = { UID: '0', GID: '0', Mode: 0o444 };

function readFiles(spec: ServiceSpec, kind: Kind): FileDraft[] {
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  const all = kind === 'secret'
    ? Secrets.map((item) => [item.SecretID, item.SecretName, item.File] as const)
    : Configs.map((item) => [item.ConfigID, item.ConfigName, item.File] as const);
  return all.map(([id = '', name = '', file]) => ({ id, name, target: !file?.Name || file.Name === name ? '' : file.Name, ...(file && { original: file }) }));
}

function writeFiles(spec: ServiceSpec, value: readonly FileDraft[], kind: Kind): void {
  const container = spec.TaskTemplate.ContainerSpec;
  const fileOf = ({ name, target, original }: FileDraft): FileSpec => ({ ...defaultFile, ...original, Name: target || name });
  const all = value.filter((item) => item.id);
  if (kind === 'secret') container.Secrets = all.map((item): SecretSpec => ({ File: fileOf(item), SecretID: item.id, SecretName: item.name }));
  else container.Configs = all.map((item): ConfigSpec => ({ File: fileOf(item), ConfigID: item.id, ConfigName: item.name }));
}

function flagValue({ name, target, original }: FileDraft): string {
  const { UID, GID, Mode } = { ...defaultFile, ...original };
  const options = [
    ...(target ? [`target=${target}`] : []), ...(UID === '0' ? [] : [`uid=${UID}`]), ...(GID === '0' ? [] : [`gid=${GID}`]),
    ...(Mode === defaultFile.Mode ? [] : [`mode=0${Mode.toString(8)}`]),
  ];
  return options.length ? [`source=${name}`, ...options].map(quoteCsvField).join(',') : name;
}

/** `list` is the section's name, which prefixes the IDs of its fields. */
export const fileSection = (kind: Kind, list: string): Section<readonly FileDraft[]> => ({
  read: (spec) => readFiles(spec, kind),
  write: (spec, value) => writeFiles(spec, value, kind),
  validate: (value) => [
    ...value.flatMap(({ id, target }, index) => (target && !id ? [{ field: `${list}.${index}.id`, code: 'choose' as const }] : [])),
    ...findDuplicates(value, ({ name, target }) => target || name, (index) => ({ field: `${list}.${index}.target`, code: 'fileTwice' })),
  ],
  flags(value, before, { isNew }): Flag[] {
    const after = value.filter((item) => item.id);
    const flagValues = (all: readonly FileDraft[], name: string) => all.filter((item) => item.name === name).map(flagValue);
    // `--secret-rm` removes every file of a secret, so the remaining ones are added again.
    const names = [...new Set([...before, ...after].map((item) => item.name))].filter((name) => flagValues(before, name).join() !== flagValues(after, name).join());
    return [
      ...names.filter((name) => flagValues(before, name).length).map((name): Flag => [`${kind}-rm`, name]),
      ...names.flatMap((name) => flagValues(after, name)).map((text): Flag => [isNew ? kind : `${kind}-add`, text]),
    ];
  },
});
