// Under the nodes, where there is room for long lines: a log, or a terminal into a task.
import type { Engine } from '../api/client';
import { Icon } from '../components/icon';
import { TerminalView } from '../components/terminal';
import { Log } from '../service/log';
import { useDesk } from '../state/view_state';
import type { TaskRow } from '../state/rows';
import { speak } from '../text/messages';
import { onNode } from './format';

const say = speak({
  log: ['Logs of {name}', 'Logs de {name}'],
  terminal: ['Terminal in {name}', 'Terminal en {name}'],
  close: ['Close', 'Cerrar'],
});

/** The best shell that the image has. */
const shell = ['sh', '-c', 'command -v bash > /dev/null && exec bash; exec sh'];

async function enter(engine: Engine, task: TaskRow, rows: number, cols: number): Promise<WebSocket> {
  const wish = { AttachStdin: true, AttachStdout: true, AttachStderr: true, Tty: true, ConsoleSize: [rows, cols], Env: ['TERM=xterm-256color'], Cmd: shell };
  const { Id } = await engine.post<{ Id: string }>(`/containers/${task.container}/exec`, wish);
  return engine.socket(`/exec/${Id}/ws`);
}

export function Dock() {
  const desk = useDesk();
  const { cluster } = desk;
  const dock = desk.dock.value;
  if (!dock) return null;
  const task = dock.kind === 'terminal' ? cluster.task(dock.task) : undefined;
  const name = dock.kind === 'log' ? (cluster.service(dock.service)?.name ?? '') : task ? `${cluster.taskName(task)} ${onNode(cluster.nodeName(task.node))}` : '';
  const title = say(dock.kind, { name });
  const close = () => { desk.dock.value = null; };
  return (
    <section class="dock" aria-label={title}>
      <div class="title">
        <h2 class="cut">{title}</h2>
        <button type="button" class="quiet" onClick={close}><Icon of="close" />{say('close')}</button>
      </div>
      {dock.kind === 'log' && <Log key={`${dock.service} ${dock.search ?? ''}`} service={dock.service} begin={dock.search} />}
      {dock.kind === 'terminal' && task && (
        <TerminalView key={dock.task} label={title} autoFocus connect={(rows, cols) => enter(cluster.engine, task, rows, cols)} />
      )}
    </section>
  );
}
