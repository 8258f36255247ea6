// The machines side by side, with what runs on them: one chooses whose terminal stands below, pulls plugs and cables.
import { Comb } from '../components/honeycomb';
import { Icon } from '../components/icon';
import { cardInWords } from '../cluster/format';
import { answers } from '../state/cards';
import type { Cluster } from '../state/cluster';
import type { Lab, LabNode } from './lab';
import { say } from './messages';

const perRow = 9;

function stateOf(cluster: Cluster, machine: LabNode): [words: string, isBad: boolean] {
  if (machine.unfinished) return [say('busy'), false];
  const node = cluster.nodes.value.find((one) => one.name === machine.name);
  const isMissed = node !== undefined && !answers(node); // the managers take a while to notice
  if (!machine.power || !machine.network) {
    const why = say(machine.power ? 'noNetwork' : 'noPower');
    return [isMissed ? say('down', { why }) : why, true];
  }
  if (isMissed) return [say('silent'), true];
  if (!node) return [say('notJoined'), false];
  return [say(node.leader ? 'leader' : node.role ?? 'worker'), false];
}

function Tasks({ cluster, machine }: { cluster: Cluster; machine: LabNode }) {
  const node = cluster.nodes.value.find((one) => one.name === machine.name);
  const cards = cluster.cardsOn(node?.id ?? 'none').value;
  const cells = cards.map((card) => ({
    key: card.task.id, shape: card.shape, label: () => cardInWords(cluster, card),
    tone: card.shape === 'fail' ? 'bad' : card.shape === 'gone' ? 'faint' : `h${cluster.hue(card.task.service)}`,
  }));
  return (
    <>
      <Comb cells={cells} perRow={perRow} />
      <span class="hidden">{say('tasks', { n: cards.filter((card) => card.shape === 'run').length })}</span>
    </>
  );
}

interface Props {
  lab: Lab;
  cluster: Cluster;
  machines: readonly LabNode[];
  chosen: string;
  choose: (name: string) => void;
}

export function Machines({ lab, cluster, machines, chosen, choose }: Props) {
  return (
    <ul class="machines">
      {machines.map((machine) => {
        const { name, power, network, unfinished } = machine;
        const [words, isBad] = stateOf(cluster, machine);
        const plug = say(power ? 'unplug' : 'plug');
        const cable = say(network ? 'cut' : 'heal');
        return (
          <li key={name} class={`machine ${power && network ? '' : 'off'} ${name === chosen ? 'chosen' : ''}`}>
            <button type="button" class="pick" data-key={`machine-${name}`} aria-pressed={name === chosen} onClick={() => choose(name)}>
              <span class="head"><b class="cut">{name}</b><span class={`small ${isBad ? 'bad' : 'muted'}`}>{words}</span></span>
              <Tasks cluster={cluster} machine={machine} />
            </button>
            <span class="powers">
              <button type="button" class="quiet" data-key={`plug-${name}`} disabled={unfinished} aria-label={`${plug}: ${name}`} title={plug} onClick={() => void lab.power(name, !power)}>
                <Icon of="plug" /><span>{plug}</span>
              </button>
              <button type="button" class="quiet" data-key={`cable-${name}`} disabled={unfinished} aria-label={`${cable}: ${name}`} title={cable} onClick={() => void lab.network(name, !network)}>
                <Icon of="cut" /><span>{cable}</span>
              </button>
            </span>
          </li>
        );
      })}
    </ul>
  );
}
