import type { PortSpec } from '../actions/spec';
import { type FieldError, type Flag, type Section, findDuplicates } from './section';

export interface PortDraft {
  /** If empty, the managers assign a port. */
  published: string;
  /** The container's port. If empty, it equals the published port. */
  target: string;
  protocol: string;
  mode: string;
  original?: PortSpec;
}

export const newPort: PortDraft = { published: '', target: '', protocol: 'tcp', mode: 'ingress' };

const draftOf = (original: PortSpec): PortDraft => ({
  published: original.PublishedPort ? String(original.PublishedPort) : '', target: String(original.TargetPort ?? ''), protocol: original.Protocol ?? 'tcp', mode: original.PublishMode ?? 'ingress', original,
});

const isFilledIn = (port: PortDraft): boolean => port.published !== '' || port.target !== '';
const isPort = (text: string): boolean => /^\d{1,5}$/.test(text) && Number(text) > 0 && Number(text) < 65_536;
const targetOf = ({ target, published }: PortDraft): string => target || published;

/** `--publish-rm` removes every port with this key. */
const keyOf = (port: PortDraft): string => `${targetOf(port)} ${port.protocol} ${port.mode}`;
const fullKeyOf = (port: PortDraft): string => `${port.published} ${keyOf(port)}`;

function flagValue(port: PortDraft, isRemoval = false): string {
  const { published, protocol, mode } = port;
  const target = targetOf(port);
  const hasPublished = published && !isRemoval;
  if (mode === 'ingress') return `${hasPublished ? `${published}:` : ''}${target}${protocol === 'tcp' ? '' : `/${protocol}`}`;
  return [...(hasPublished ? [`published=${published}`] : []), `target=${target}`, ...(protocol === 'tcp' ? [] : [`protocol=${protocol}`]), `mode=${mode}`].join(',');
}

function validatePort(port: PortDraft, index: number): FieldError[] {
  if (!isFilledIn(port)) return [];
  const invalid = (['published', 'target'] as const).filter((name) => port[name] !== '' && !isPort(port[name]));
  return invalid.map((name) => ({ field: `ports.${index}.${name}`, code: 'port' }));
}

/** Returns the deleted ports, and the kept ports that `--publish-rm` would remove along with them. */
function removed(value: readonly PortDraft[], before: readonly PortDraft[]): { deleted: PortDraft[]; collateral: PortDraft[] } {
  const kept = new Set(value.filter(isFilledIn).map(fullKeyOf));
  const deleted = before.filter((port) => !kept.has(fullKeyOf(port)));
  const keys = new Set(deleted.map(keyOf));
  return { deleted: deleted.filter((port, index) => deleted.findIndex((other) => keyOf(other) === keyOf(port)) === index), collateral: before.filter((port) => kept.has(fullKeyOf(port)) && keys.has(keyOf(port))) };
}

export const ports: Section<readonly PortDraft[]> = {
  read: (spec) => (spec.EndpointSpec?.Ports ?? []).map(draftOf),
  write(spec, value) {
    const all = value.filter(isFilledIn).map((port): PortSpec => {
      const { PublishedPort: _, ...original } = port.original ?? {};
      return { ...original, Protocol: port.protocol, TargetPort: Number(targetOf(port)), ...(port.published && { PublishedPort: Number(port.published) }), PublishMode: port.mode };
    });
    spec.EndpointSpec = { ...spec.EndpointSpec, Ports: all };
  },
  validate: (value) => [
    ...value.flatMap(validatePort),
    ...findDuplicates(value, (port) => port.published && `${port.published} ${port.protocol}`, (index) => ({ field: `ports.${index}.published`, code: 'portTwice' })),
  ],
  flags(value, before, { isNew }): Flag[] {
    const existing = new Set(before.map(fullKeyOf));
    const added = value.filter((port) => isFilledIn(port) && !existing.has(fullKeyOf(port)));
    return [
      ...removed(value, before).deleted.map((port): Flag => ['publish-rm', flagValue(port, true)]),
      ...added.map((port): Flag => [isNew ? 'publish' : 'publish-add', flagValue(port)]),
    ];
  },
  later: (value, before) => removed(value, before).collateral.map((port) => ['publish-add', flagValue(port)]),
};
