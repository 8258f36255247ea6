import type { PortSpec } from '../actions/spec';
import { type Fault, type Flag, type Part, twice } from './section';

export interface PortDraft {
  /** Outside; empty: the managers choose one. */
  published: string;
  /** In the container; empty: the same. */
  target: string;
  protocol: string;
  mode: string;
  was?: PortSpec;
}

export const newPort: PortDraft = { published: '', target: '', protocol: 'tcp', mode: 'ingress' };

const draftOf = (was: PortSpec): PortDraft => ({
  published: was.PublishedPort ? String(was.PublishedPort) : '', target: String(was.TargetPort ?? ''), protocol: was.Protocol ?? 'tcp', mode: was.PublishMode ?? 'ingress', was,
});

const isWritten = (port: PortDraft): boolean => port.published !== '' || port.target !== '';
const isPort = (text: string): boolean => /^\d{1,5}$/.test(text) && Number(text) > 0 && Number(text) < 65_536;
const insideOf = ({ target, published }: PortDraft): string => target || published;

/** `--publish-rm` takes every port that leads to this one. */
const keyOf = (port: PortDraft): string => `${insideOf(port)} ${port.protocol} ${port.mode}`;
const wholeOf = (port: PortDraft): string => `${port.published} ${keyOf(port)}`;

function textOf(port: PortDraft, isGone = false): string {
  const { published, protocol, mode } = port;
  const target = insideOf(port);
  const outside = published && !isGone;
  if (mode === 'ingress') return `${outside ? `${published}:` : ''}${target}${protocol === 'tcp' ? '' : `/${protocol}`}`;
  return [...(outside ? [`published=${published}`] : []), `target=${target}`, ...(protocol === 'tcp' ? [] : [`protocol=${protocol}`]), `mode=${mode}`].join(',');
}

function faultsOf(port: PortDraft, at: number): Fault[] {
  if (!isWritten(port)) return [];
  const wrong = (['published', 'target'] as const).filter((name) => port[name] !== '' && !isPort(port[name]));
  return wrong.map((name) => ({ field: `ports.${at}.${name}`, why: 'port' }));
}

/** What is gone, and what stays but is taken along with it. */
function removed(value: readonly PortDraft[], before: readonly PortDraft[]): { gone: PortDraft[]; swept: PortDraft[] } {
  const left = new Set(value.filter(isWritten).map(wholeOf));
  const gone = before.filter((port) => !left.has(wholeOf(port)));
  const keys = new Set(gone.map(keyOf));
  return { gone: gone.filter((port, at) => gone.findIndex((other) => keyOf(other) === keyOf(port)) === at), swept: before.filter((port) => left.has(wholeOf(port)) && keys.has(keyOf(port))) };
}

export const ports: Part<readonly PortDraft[]> = {
  read: (spec) => (spec.EndpointSpec?.Ports ?? []).map(draftOf),
  write(spec, value) {
    const all = value.filter(isWritten).map((port): PortSpec => {
      const { PublishedPort: _, ...was } = port.was ?? {};
      return { ...was, Protocol: port.protocol, TargetPort: Number(insideOf(port)), ...(port.published && { PublishedPort: Number(port.published) }), PublishMode: port.mode };
    });
    spec.EndpointSpec = { ...spec.EndpointSpec, Ports: all };
  },
  faults: (value) => [
    ...value.flatMap(faultsOf),
    ...twice(value, (port) => port.published && `${port.published} ${port.protocol}`, (at) => ({ field: `ports.${at}.published`, why: 'portTwice' })),
  ],
  flags(value, before, { isNew }): Flag[] {
    const known = new Set(before.map(wholeOf));
    const added = value.filter((port) => isWritten(port) && !known.has(wholeOf(port)));
    return [
      ...removed(value, before).gone.map((port): Flag => ['publish-rm', textOf(port, true)]),
      ...added.map((port): Flag => [isNew ? 'publish' : 'publish-add', textOf(port)]),
    ];
  },
  later: (value, before) => removed(value, before).swept.map((port) => ['publish-add', textOf(port)]),
};
