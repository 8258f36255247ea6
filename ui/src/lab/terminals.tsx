// One terminal for each machine that the user has selected. Hidden terminals stay connected.
import { useRef, useState } from 'preact/hooks';
import { TerminalView } from '../components/terminal';
import type { Cluster } from '../state/cluster';
import type { Session } from '../terminal/terminal';
import type { Lab, LabNode } from './lab';
import { DropZone, UploadControls, useUploads } from './uploads';
import { ConfirmButton } from './confirm_button';
import { msg } from './messages';

/** For each machine, either a function that types a line, or a line that is waiting for the shell to start. */
export type TerminalInputs = Map<string, string | ((line: string) => void)>;

interface Props {
  lab: Lab;
  cluster: Cluster;
  machines: readonly LabNode[];
  machine: LabNode;
  inputs: TerminalInputs;
}

/** Input that arrives before the shell's prompt would be echoed twice. */
const promptDelayMs = 150;

function NodeTerminal({ lab, name, inputs, isShown }: { lab: Lab; name: string; inputs: TerminalInputs; isShown: boolean }) {
  const session = useRef<Session | undefined>(undefined);
  const onReady = () => {
    const waiting = inputs.get(name);
    const type = (line: string) => session.current?.type(`${line}\r`);
    inputs.set(name, type);
    if (typeof waiting === 'string') type(waiting);
  };
  const connect = (rows: number, cols: number) => {
    const socket = lab.engine.socket(`/nodes/${name}/terminal?rows=${rows}&cols=${cols}&terminal=${lab.terminal}`);
    socket.addEventListener('message', () => setTimeout(onReady, promptDelayMs), { once: true });
    socket.addEventListener('close', () => inputs.delete(name));
    return Promise.resolve(socket);
  };
  return (
    <div class={`one-terminal ${isShown ? '' : 'behind'}`} aria-hidden={!isShown}>
      <TerminalView
        label={msg('terminal', { node: name })} autoFocus={isShown} connect={connect}
        onOpen={(opened) => { session.current = opened; }}
      />
    </div>
  );
}

export function Terminals({ lab, cluster, machines, machine, inputs }: Props) {
  const [seen] = useState(() => new Set<string>());
  seen.add(machine.name);
  const node = cluster.nodes.value.find((item) => item.name === machine.name);
  const tasks = node ? cluster.cardsOn(node.id).value.filter((card) => card.shape === 'run').length : 0;
  const uploads = useUploads(lab, machine.name);
  return (
    <DropZone uploads={uploads}>
      {machines.filter(({ name, power, unfinished }) => seen.has(name) && power && !unfinished).map(({ name }) => (
        <NodeTerminal key={name} lab={lab} name={name} inputs={inputs} isShown={name === machine.name} />
      ))}
      {!machine.power && <p class="muted no-power">{msg('terminalOff', { node: machine.name })}</p>}
      {!machine.unfinished && (
        <div class="terminal-foot">
          {machine.power && <UploadControls uploads={uploads} />}
          {machines.length > 1 && (
            <ConfirmButton
              key={machine.name} name="lab-remove" label={msg('remove', { node: machine.name })}
              prompt={msg(tasks ? 'removeSure' : 'removeEmpty', { node: machine.name, n: tasks })} onConfirm={() => void lab.remove(machine.name)}
            />
          )}
        </div>
      )}
    </DropZone>
  );
}
