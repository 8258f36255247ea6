// A terminal on each machine that has been looked at. They go on while another one is in front.
import { useRef, useState } from 'preact/hooks';
import { TerminalView } from '../components/terminal';
import type { Cluster } from '../state/cluster';
import type { Session } from '../terminal/terminal';
import type { Lab, LabNode } from './lab';
import { DropPlace, SendingFoot, useSending } from './uploads';
import { Sure } from './confirm_button';
import { say } from './messages';

/** By machine: how to type a line there, or the line that waits for its shell to begin. */
export type Typist = Map<string, string | ((line: string) => void)>;

interface Props {
  lab: Lab;
  cluster: Cluster;
  machines: readonly LabNode[];
  machine: LabNode;
  typist: Typist;
}

/** A shell shows its prompt when it is ready; what is typed earlier would stand there twice. */
const settleMs = 150;

function OneTerminal({ lab, name, typist, isShown }: { lab: Lab; name: string; typist: Typist; isShown: boolean }) {
  const session = useRef<Session | undefined>(undefined);
  const begin = () => {
    const waiting = typist.get(name);
    const type = (line: string) => session.current?.type(`${line}\r`);
    typist.set(name, type);
    if (typeof waiting === 'string') type(waiting);
  };
  const connect = (rows: number, cols: number) => {
    const socket = lab.engine.socket(`/nodes/${name}/terminal?rows=${rows}&cols=${cols}&terminal=${lab.terminal}`);
    socket.addEventListener('message', () => setTimeout(begin, settleMs), { once: true });
    socket.addEventListener('close', () => typist.delete(name));
    return Promise.resolve(socket);
  };
  return (
    <div class={`one-terminal ${isShown ? '' : 'behind'}`} aria-hidden={!isShown}>
      <TerminalView
        label={say('terminal', { node: name })} autoFocus={isShown} connect={connect}
        onOpen={(opened) => { session.current = opened; }}
      />
    </div>
  );
}

export function Terminals({ lab, cluster, machines, machine, typist }: Props) {
  const [seen] = useState(() => new Set<string>());
  seen.add(machine.name);
  const node = cluster.nodes.value.find((one) => one.name === machine.name);
  const tasks = node ? cluster.cardsOn(node.id).value.filter((card) => card.shape === 'run').length : 0;
  const sending = useSending(lab, machine.name);
  return (
    <DropPlace sending={sending}>
      {machines.filter(({ name, power, unfinished }) => seen.has(name) && power && !unfinished).map(({ name }) => (
        <OneTerminal key={name} lab={lab} name={name} typist={typist} isShown={name === machine.name} />
      ))}
      {!machine.power && <p class="muted no-power">{say('terminalOff', { node: machine.name })}</p>}
      {!machine.unfinished && (
        <div class="terminal-foot">
          {machine.power && <SendingFoot sending={sending} />}
          {machines.length > 1 && (
            <Sure
              key={machine.name} name="lab-remove" label={say('remove', { node: machine.name })}
              question={say(tasks ? 'removeSure' : 'removeEmpty', { node: machine.name, n: tasks })} onSure={() => void lab.remove(machine.name)}
            />
          )}
        </div>
      )}
    </DropPlace>
  );
}
