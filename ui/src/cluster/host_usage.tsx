// The CPU, memory and disk use of a node's whole host.
import { isViewer } from '../api/session';
import { useViewState } from '../state/view_state';
import { defineMessages, formatNumber } from '../text/messages';
import { formatMemory } from '../text/sizes';

const msg = defineMessages({
  cpu: ['CPU', 'CPU'],
  memory: ['Memory', 'Memoria'],
  disk: ['Disk', 'Disco'],
  title: ['Host usage', 'Uso del equipo'],
  of: ['{a} of {b}', '{a} de {b}'],
});

const unknown = '\u2013';
const percent = (value: number | undefined): string => (value === undefined ? unknown : `${formatNumber(value, 0)} %`);

function useFigures(node: string): { name: string; share: number | undefined; amount: string }[] | null {
  const { status, rights } = useViewState().cluster;
  if (!isViewer && !rights.has('overview')) return null;
  const usage = status.usageOf(node);
  const space = (name: string, used = 0, total = 0) => ({
    name, share: total ? (100 * used) / total : undefined, amount: total ? msg('of', { a: formatMemory(used), b: formatMemory(total) }) : '',
  });
  return [
    { name: msg('cpu'), share: usage?.CPUPercent, amount: '' },
    space(msg('memory'), usage?.UsedMemoryBytes, usage?.MemoryBytes),
    space(msg('disk'), usage?.UsedDiskBytes, usage?.DiskBytes),
  ];
}

/** For a node's heading. It keeps its size while the figures are unknown. */
export function UsageLine({ node }: { node: string }) {
  const figures = useFigures(node);
  return figures && <span class="usage small">{figures.map(({ name, share }) => <span key={name}><span class="muted">{name}</span> <span>{percent(share)}</span></span>)}</span>;
}

export function UsageSection({ node }: { node: string }) {
  const figures = useFigures(node);
  return figures && (
    <section class="host-usage">
      <h3>{msg('title')}</h3>
      <ul class="pairs">{figures.map(({ name, share, amount }) => <li key={name}><span>{name}</span><span class="muted">{amount}</span><span>{percent(share)}</span></li>)}</ul>
    </section>
  );
}

export function UsageMeters({ node }: { node: string }) {
  return (
    <ul class="meters">
      {useFigures(node)?.map(({ name, share, amount }) => (
        <li key={name}><span class="muted small">{name}</span><b>{percent(share)}</b><span class="muted small">{amount}</span><progress aria-label={name} value={share ?? 0} max={100} /></li>
      ))}
    </ul>
  );
}
