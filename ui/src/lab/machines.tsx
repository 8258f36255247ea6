// The lab's machines and their tasks, with buttons to select a terminal, cut the power, disconnect the network and
// change the site.
import { Honeycomb } from '../components/honeycomb';
import { Icon } from '../components/icon';
import { describeCard } from '../cluster/format';
import { isResponding } from '../state/cards';
import type { Cluster } from '../state/cluster';
import type { Lab, LabNode } from './lab';
import { msg } from './messages';
import type { LabSite } from './site';
import { SitePicker } from './sites';

const perRow = 9;

function stateOf(cluster: Cluster, machine: LabNode): [words: string, isBad: boolean] {
  if (machine.unfinished) return [msg('busy'), false];
  const node = cluster.nodes.value.find((item) => item.name === machine.name);
  const isMarkedDown = node !== undefined && !isResponding(node); // The managers detect a failure after a delay.
  if (!machine.power || !machine.network) {
    const reason = msg(machine.power ? 'noNetwork' : 'noPower');
    return [isMarkedDown ? msg('down', { why: reason }) : reason, true];
  }
  if (isMarkedDown) return [msg('silent'), true];
  if (!node) return [msg('notJoined'), false];
  return [msg(node.leader ? 'leader' : node.role ?? 'worker'), false];
}

function Tasks({ cluster, machine }: { cluster: Cluster; machine: LabNode }) {
  const node = cluster.nodes.value.find((item) => item.name === machine.name);
  const cards = cluster.cardsOn(node?.id ?? 'none').value;
  const cells = cards.map((card) => ({
    key: card.task.id, shape: card.shape, label: () => describeCard(cluster, card),
    tone: card.shape === 'fail' ? 'bad' : card.shape === 'gone' ? 'faint' : `h${cluster.hue(card.task.service)}`,
  }));
  return (
    <>
      <Honeycomb cells={cells} perRow={perRow} />
      <span class="hidden">{msg('tasks', { n: cards.filter((card) => card.shape === 'run').length })}</span>
    </>
  );
}

interface Props {
  lab: Lab;
  cluster: Cluster;
  machines: readonly LabNode[];
  /** The sites that a machine can move to, or null to hide that control. */
  sites: readonly LabSite[] | null;
  chosen: string;
  choose: (name: string) => void;
}

export function Machines({ lab, cluster, machines, sites, chosen, choose }: Props) {
  return (
    <ul class="machines">
      {machines.map((machine) => {
        const { name, power, network, unfinished } = machine;
        const [label, isBad] = stateOf(cluster, machine);
        const powerLabel = msg(power ? 'unplug' : 'plug');
        const networkLabel = msg(network ? 'cut' : 'heal');
        return (
          <li key={name} class={`machine ${power && network ? '' : 'off'} ${name === chosen ? 'chosen' : ''}`}>
            <button type="button" class="pick" data-key={`machine-${name}`} aria-pressed={name === chosen} onClick={() => choose(name)}>
              <span class="head"><b class="cut">{name}</b><span class={`small ${isBad ? 'bad' : 'muted'}`}>{label}</span></span>
              <Tasks cluster={cluster} machine={machine} />
            </button>
            {sites && <SitePicker lab={lab} sites={sites} machine={machine} />}
            <span class="powers">
              <button type="button" class="quiet" data-key={`plug-${name}`} disabled={unfinished} aria-label={`${powerLabel}: ${name}`} title={powerLabel} onClick={() => void lab.power(name, !power)}>
                <Icon of="plug" /><span>{powerLabel}</span>
              </button>
              <button type="button" class="quiet" data-key={`cable-${name}`} disabled={unfinished} aria-label={`${networkLabel}: ${name}`} title={networkLabel} onClick={() => void lab.network(name, !network)}>
                <Icon of="cut" /><span>{networkLabel}</span>
              </button>
            </span>
          </li>
        );
      })}
    </ul>
  );
}
